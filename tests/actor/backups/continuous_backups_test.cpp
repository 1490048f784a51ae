// SPDX-License-Identifier: BSD-3-Clause
#include "backups/archive/archive_writer.hpp"
#include "backups/archive/extraction.hpp"
#include "memory_archive.hpp"
#include "partitions/disk_bank.hpp"
#include "storage/rocks_engine.hpp"

// Goal: every restore point is one moment, and has every write that was acknowledged before its time. Method:
// the test runs the archive_writer for the leader of a test cluster under a checked load. Faults come between
// any two calls of the writer. Each point is then replayed, and restored into a new cluster.
namespace bank {

namespace {

using namespace bulwark::backups;
using testing::HasSubstr;

class archived_cluster {
 public:
  archived_cluster(std::uint32_t nodes, const test_cluster_options& options, const archive_schedule& times)
      : cluster{std::make_unique<test_cluster>(nodes, partitioned_bank(), options)}, schedule{times} {
    claim_archive(store, "owner");
    load.emplace(*cluster, 1, true);
  }

  void run_for(duration length) {
    for (const auto end = cluster->elapsed() + length; cluster->elapsed() < end;) {
      if (const auto leader = cluster->leader(); leader != writing_node || !writer) replace_writer(leader);
      const auto pause = writer.value().step();
      for (const auto node : cluster->nodes())
        if (holds_logs && cluster->node(node).is_running())
          consensus::archive_source{cluster->node(node).services()}.keep_logs_after(
              writer.value().progress().archived);
      cluster->advance(std::min<duration>(pause, 100ms));
      between_calls();
    }
  }

  /// Also ends the cluster, because a thread can have only one.
  void finish() {
    on_call = [] {};
    memory->before_call = memory->after_put = [](const std::string&) {};
    writer.reset();
    load.value().finish();
    acknowledged[std::numeric_limits<std::int64_t>::max()] = load.value().increments();
    load.reset();
    cluster.reset();
  }

  /// Restores `count_max` points that are spread evenly, and only reads the others.
  void expect_points_are_moments(std::size_t count_max) {
    archive_reader reader{store};
    const auto count = reader.points().size(), stride = (count + count_max - 1) / count_max;
    for (std::size_t index = 0; index < count; ++index) {
      const auto point = read_point(store, reader.points()[index]);
      SCOPED_TRACE(point.name.text());
      reader.check(point);
      if ((count - 1 - index) % stride != 0) continue;
      test_cluster restored{1, partitioned_bank(), on_disk({.backup = extract(reader, point)})};
      const auto increments = checked_load::check_counters(restored);
      EXPECT_GE(increments, acknowledged_before(point.name.time_ms));
      EXPECT_LE(increments, acknowledged_before(point.name.time_ms + 2000, true) + 1);
      checked_load::check_books(restored);
    }
  }

  [[nodiscard]] std::size_t bases() { return read_head(store).bases.size(); }
  [[nodiscard]] archive_progress progress() const { return writer.value().progress(); }
  [[nodiscard]] std::int64_t now_ms() const {
    return (test_cluster_options{}.start_time.time_since_epoch() + cluster->elapsed()) / 1ms;
  }

  std::unique_ptr<test_cluster> cluster;
  const archive_schedule schedule;
  const std::shared_ptr<memory_store> memory = std::make_shared<memory_store>();
  const archive_key key = new_key();
  sealed_store store{memory, {key}};
  std::optional<checked_load> load;
  std::function<void()> on_call = [] {};
  bool holds_logs = true;
  std::uint32_t writing_node = 0;
  std::map<std::int64_t, int> acknowledged{{0, 0}};
  std::optional<archive_writer> writer;

 private:
  void replace_writer(std::uint32_t leader) {
    writer.reset();
    writing_node = leader;
    const auto run = [this, node = cluster->node(leader)](const blocking_source::task& task) {
      between_calls();
      if (!node.is_running()) throw source_error{"the node is down"};
      const auto result = node.try_await(later<done>{done{}}.then(
          [&names = node.services(), task] { return task(consensus::archive_source{names}); }));
      if (!result) throw source_error{error_sentence(result.error())};
    };
    writer.emplace(blocking_source{run, [this] { return instant{1h} + cluster->elapsed(); }}, store, schedule,
                   "owner", "");
  }

  void between_calls() {
    acknowledged[now_ms() + 1] = load.value().increments();
    on_call();
  }

  [[nodiscard]] int acknowledged_before(std::int64_t time_ms, bool rounds_up = false) const {
    const auto later_sample = acknowledged.upper_bound(time_ms);
    return (rounds_up ? later_sample : std::prev(later_sample))->second;
  }

  static std::string extract(archive_reader& reader, const restore_point& point) {
    const test::scratch folder;
    std::string backup;
    extract_point(
        reader, point,
        {{{}, partitioned_bank().states},
         {consensus::rows::make_rocks_engine({}), &consensus::system_files(), folder.path(), "test"}},
        [](std::uint32_t, consensus::group_replay&) {}, [&](std::string_view piece) { backup += piece; });
    return backup;
  }
};

void expect_moments_through_faults(std::uint64_t seed) {
  archived_cluster original{3, on_disk({.seed = seed}), {.interval = 1s, .base_interval = 9s}};
  auto& cluster = *original.cluster;
  random_stream random{seed};
  auto next_change = cluster.elapsed() + 2s;
  bool has_fault = false;
  original.on_call = [&] {
    if (cluster.elapsed() < next_change) return;
    next_change = cluster.elapsed() + std::chrono::milliseconds{random.below(has_fault ? 6000 : 2500)};
    if (std::exchange(has_fault, !has_fault)) {
      cluster.heal();
      for (const auto node : cluster.nodes())
        if (!cluster.node(node).is_running()) cluster.restart(node);
      return;
    }
    // The clients run on n1.
    const auto node =
        random.below(2) == 0 ? original.writing_node : static_cast<std::uint32_t>(1 + random.below(3));
    if (node == 1 || random.below(3) == 0) return cluster.partition({node});
    if (random.below(2) == 0) return cluster.kill(node);
    cluster.power_cut(node);
  };
  original.memory->before_call = original.memory->after_put = [&](const std::string&) {
    if (random.below(60) == 0) throw archive_error{"the request has failed, or only its response"};
  };
  for (const std::uint32_t partitions : {1, 2, 0}) {
    original.run_for(12s);
    cluster.recover();
    if (partitions > 0) cluster.enable_partitions(partitions);
  }
  original.on_call = [] {};
  original.run_for(6s);
  EXPECT_EQ(read_head(original.store).newest.partitions, 2U);
  EXPECT_GE(original.progress().newest_ms, original.now_ms() - 4000) << original.progress().error;
  original.finish();
  EXPECT_GE(archive_reader{original.store}.points().size(), 10U);
  original.expect_points_are_moments(test::sized(12, 100));
}

// The number of cases must not depend on the tier, because ctest lists them when the program is built.
class archive_faults : public testing::TestWithParam<std::uint64_t> {};
INSTANTIATE_TEST_SUITE_P(odd_and_even_seeds, archive_faults, testing::Values(1, 2));

TEST_P(archive_faults, every_point_is_a_moment_through_kills_network_partitions_and_splits) {
  for (auto seed = GetParam(); seed <= test::sized(2U, 12U) && !HasFailure(); seed += 2) {
    SCOPED_TRACE(seed);
    expect_moments_through_faults(seed);
  }
}

TEST(archive_outages, the_logs_wait_for_the_archive_or_else_a_new_base_follows) {
  for (const bool holds_logs : {true, false}) {
    archived_cluster original{3, on_disk({.partitions = 1}), {.interval = 1s}};
    original.holds_logs = holds_logs;
    original.run_for(3s);
    const auto bases = original.bases();
    original.memory->before_call = [](const std::string&) { throw archive_error{"it is down"}; };
    const auto increments = original.load->increments();
    original.run_for(15s);
    EXPECT_EQ(original.progress().error, "it is down");
    EXPECT_GT(original.load->increments(), increments + 300);
    original.memory->before_call = [](const std::string&) {};
    // The next point and the next base may each wait for a backoff of 10 s.
    for (int second = 0; second < 30 && !original.progress().error.empty(); ++second) original.run_for(1s);
    EXPECT_EQ(original.progress().error, "");
    original.run_for(2s);
    EXPECT_EQ(original.bases() == bases, holds_logs);
    original.finish();
    original.expect_points_are_moments(3);
  }
}

TEST(archive_outages, old_objects_are_pruned_and_a_lost_one_is_replaced) {
  archived_cluster original{1, {}, {.retention = 6s, .interval = 1s, .base_interval = 3s}};
  original.run_for(20s);
  const auto oldest_ms = archive_reader{original.store}.points().front().time_ms;
  EXPECT_THAT(original.now_ms() - oldest_ms, testing::AllOf(testing::Ge(6000), testing::Le(13'000)));
  EXPECT_LE(original.memory->list(base_folder(root_index)).size(), 5U);
  original.finish();
  original.expect_points_are_moments(2);

  archived_cluster damaged{1, {}, {.retention = 1min, .interval = 1s}};
  damaged.run_for(3s);
  damaged.memory->objects.erase(damaged.memory->list(base_folder(root_index)).front().name);
  damaged.run_for(17s);
  archive_reader reader{damaged.store};
  EXPECT_EQ(reader.find_usable({}), reader.points().back());
  damaged.finish();
}

TEST(archive_outages, a_writer_stops_if_a_copy_of_its_cluster_has_written_the_same_sequence) {
  archived_cluster original{1, {.snapshot_bytes = 64u << 20}, {.interval = 1s}};
  original.run_for(3s);
  auto head = read_head(original.store);
  ++head.newest.name.time_ms;
  head.newest.mark = "00";
  write_head(original.store, head);
  original.run_for(3s);
  EXPECT_THAT(original.progress().error, HasSubstr("a copy of it"));
  EXPECT_EQ(read_head(original.store).newest.name, head.newest.name);
  original.finish();
}

TEST(archive_outages, what_went_to_an_empty_location_is_written_again) {
  archived_cluster original{1, {}, {.interval = 1s}};
  original.run_for(3s);
  const auto mounted = original.memory->objects;
  original.memory->before_call = [&](const std::string& name) {
    if (name.starts_with("put log/")) original.memory->objects.clear();
  };
  original.run_for(2s);
  original.memory->before_call = [](const std::string&) {};
  original.memory->objects = mounted;
  original.run_for(6s);
  EXPECT_GT(archive_reader{original.store}.points().size(), 5U);
  original.finish();
  original.expect_points_are_moments(1);
}

TEST(archive_outages, a_cluster_with_another_history_does_not_continue_an_archive) {
  archived_cluster original{1, {.seed = 1, .snapshot_bytes = 64u << 20}, {.interval = 1s}};
  original.run_for(2s);
  original.finish();
  archived_cluster copy{1, {.seed = 2, .snapshot_bytes = 64u << 20}, {.interval = 1s}};
  copy.memory->objects = original.memory->objects;
  copy.store = sealed_store{copy.memory, {original.key}};
  copy.cluster->advance(5s);
  copy.run_for(3s);
  EXPECT_THAT(copy.progress().error, HasSubstr("copied or rolled back"));
  EXPECT_EQ(copy.memory->objects, original.memory->objects);
  copy.finish();
}

}  // namespace

}  // namespace bank
