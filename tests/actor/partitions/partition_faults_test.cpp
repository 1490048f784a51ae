// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/replica_actor.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "partitioned_bank.hpp"

// Goal: no fault during a migration or a backup loses or doubles anything. Method: whole nodes in a test
// cluster, under a checked load.
namespace bank {

namespace {

using consensus::partitions::root_index;

/// Runs the cluster until the replicas and tables of all nodes have been sent `count` messages that are
/// steps.
void run_to_step(test_cluster& cluster, int count,
                 const std::function<bool(const std::string& table, const caf::message&)>& is_step) {
  const auto seen = std::make_shared<int>();
  std::map<std::pair<std::uint32_t, std::uint32_t>, partition_directory::local_actors> originals;
  const auto watch = [&](std::uint32_t node, std::uint32_t partition) {
    if (originals.contains({node, partition})) return;
    const auto directory = directory_on(cluster.node(node));
    if (!directory->find_local(partition, {})) return;
    auto actors = originals[{node, partition}] = directory->remove_local(partition);
    for (auto& [name, actor] : actors)
      actor = make_relay(cluster.node(node).system(), [=, table = name, original = actor](letter message) {
        if (is_step(table, message.content)) ++*seen;
        post_letter(original, std::move(message));
      });
    directory->add_local(partition, actors);
  };
  const auto nodes = cluster.nodes();
  for (int round = 0; round < 6000 && *seen < count; ++round) {
    for (const auto node : nodes) {
      watch(node, root_index);
      for (std::uint32_t partition = 0; partition <= directory_on(cluster.node(node))->count(); ++partition)
        watch(node, partition);
    }
    static_cast<void>(cluster.run_until([&] { return *seen >= count; }, 5ms));
  }
  for (const auto& [place, actors] : originals) {
    const auto directory = directory_on(cluster.node(place.first));
    if (!directory->remove_local(place.second).empty()) directory->add_local(place.second, actors);
  }
  ASSERT_GE(*seen, count) << cluster;
}

auto migration_steps_of(const std::string& wanted) {
  return [wanted](const std::string& table, const caf::message& content) {
    using namespace consensus;
    return table == wanted &&
           (content.match_elements<migration::step>() || content.match_elements<migration::read_page>() ||
            content.match_elements<keys::shard_page>() || content.match_elements<jobs::job_page>());
  };
}

bool is_backup_step(const std::string& /*table*/, const caf::message& content) {
  return content.match_elements<consensus::submit>() || content.match_elements<consensus::get_state>();
}

/// Returns the number of increments in the backup.
int check_backup(const std::string& backup, std::uint32_t nodes = 1, std::uint32_t partitions = 0) {
  test_cluster restored{nodes, partitioned_bank(), {.partitions = partitions, .backup = backup}};
  checked_load::check_books(restored);
  return checked_load::check_counters(restored);
}

/// The parameter is the node that fails. Between them, the four nodes lead and follow in every group, or are
/// outside it.
class partition_kills : public testing::TestWithParam<std::uint32_t> {
 protected:
  /// The quick tier tries one step for each node.
  static void for_each_step(int steps, const std::function<void(int)>& scenario) {
    for (int step = test::sized(static_cast<int>(GetParam()) * steps / 5, 1); step <= steps && !HasFailure();
         step += test::sized(steps, 1)) {
      SCOPED_TRACE("step " + std::to_string(step));
      scenario(step);
    }
  }

  static std::uint32_t client() { return GetParam() % 4 + 1; }

  static void interrupt_migration(const std::string& table, int step) {
    test_cluster cluster{4, partitioned_bank()};
    checked_load load{cluster, client(), true};
    cluster.advance(500ms);
    cluster.enable_partitions(2);
    run_to_step(cluster, (step + 1) / 2, migration_steps_of(table));
    if (step % 2 == 0) cluster.advance(700us);  // The step is on its way through the log.
    cluster.power_cut(GetParam());
    cluster.advance(1s);
    cluster.recover();
    load.finish();
  }

  /// Node 1 takes the backup.
  static void interrupt_backup(int step, void (test_cluster::*fault)(std::uint32_t)) {
    std::string backup;
    int acknowledged = 0;
    {
      test_cluster cluster{4, partitioned_bank(), {.partitions = 2}};
      checked_load load{cluster, client(), true};
      cluster.advance(500ms + step * 3ms);
      acknowledged = load.increments();
      const auto call = cluster.node(1).start(cluster.node(1).backup());
      run_to_step(cluster, std::min(step, backup_steps), is_backup_step);
      if (step > backup_steps) cluster.advance((step - backup_steps) * 1ms);
      (cluster.*fault)(GetParam());
      cluster.advance(1800ms);
      cluster.recover();
      cluster.wait_for_calls();
      EXPECT_TRUE(call->value || (GetParam() == 1 && fault == &test_cluster::kill));
      backup = call->value ? *call->value : cluster.node(1).await(cluster.node(1).backup());
      load.finish();
    }
    EXPECT_GE(check_backup(backup), acknowledged);
  }

  /// Three pauses, the root's mark, four captures and three resumes. Later steps are in the copying.
  static constexpr int backup_steps = 11;
};

TEST_P(partition_kills, after_each_step_of_a_shards_migration) {
  for_each_step(14, [](int step) { interrupt_migration("bulwark.keyed.account", step); });
}

TEST_P(partition_kills, after_each_step_of_the_jobs_migration) {
  for_each_step(12, [](int step) { interrupt_migration("bulwark.jobs", step); });
}

TEST_P(partition_kills, after_each_step_of_a_backup) {
  for_each_step(backup_steps + 4, [](int step) { interrupt_backup(step, &test_cluster::kill); });
}

TEST_P(partition_kills, a_backup_whose_pause_expires_is_taken_again) {
  for_each_step(backup_steps, [](int step) { interrupt_backup(step, &test_cluster::pause); });
}

INSTANTIATE_TEST_SUITE_P(each_node, partition_kills, testing::Values(1, 2, 3, 4));

TEST(partition_faults, backups_during_the_migration_restore_into_any_shape) {
  std::vector<std::pair<std::string, int>> backups;
  {
    test_cluster cluster{4, partitioned_bank()};
    checked_load load{cluster, 2, false};
    cluster.advance(500ms);
    cluster.enable_partitions(4);
    for (int taken = 0; taken < test::sized(3, 40); ++taken) {
      run_to_step(cluster, 1 + taken % 3, migration_steps_of("bulwark.keyed.account"));
      const auto acknowledged = load.increments();
      backups.emplace_back(cluster.node(1).await(cluster.node(1).backup()), acknowledged);
    }
    load.finish();
  }
  for (const auto& [backup, acknowledged] : backups) EXPECT_GE(check_backup(backup), acknowledged);
  EXPECT_GE(check_backup(backups.back().first, 3, 2), backups.back().second);
}

TEST(partition_faults, a_backup_does_not_wait_for_partitions_that_a_dead_node_has_yet_to_found) {
  for (const auto nodes : {3U, 4U}) {
    std::string backup;
    int acknowledged = 0;
    {
      test_cluster cluster{nodes, partitioned_bank()};
      const auto survivor = cluster.leader(), victim = survivor % nodes + 1;
      checked_load load{cluster, survivor, true};
      cluster.advance(500ms);
      cluster.enable_partitions(4);
      cluster.kill(victim);
      cluster.advance(6s);
      const auto layout = directory_on(cluster.node(survivor))->layout();
      EXPECT_FALSE(
          std::ranges::all_of(layout->map.partitions, [](const auto& entry) { return entry.is_founded(); }));
      acknowledged = load.increments();
      backup = cluster.node(survivor).await(cluster.node(survivor).backup());
      cluster.restart(victim);
      load.finish();
    }
    EXPECT_GE(check_backup(backup), acknowledged);
  }
}

TEST(partition_faults, nothing_is_lost_or_doubled_under_random_faults) {
  explore({.seeds = test::sized(2U, 60U)}, [] {
    constexpr int transfers = 40;
    test_cluster cluster{5, partitioned_bank()};
    cluster.enable_partitions(4);
    const auto workload = [&] {
      for (int number = 1; number <= transfers; ++number) {
        const std::string accounts = checked_load::accounts;
        cluster.await_with_retries([&](const services& names) {
          return transfer(names, number, {accounts[number % 6]}, {accounts[(number + 1) % 6]}, 7);
        });
        cluster.advance(300ms);
      }
    };
    cluster.under_faults(workload);
    EXPECT_EQ(checked_load::check_books(cluster), transfers);
  });
}

TEST(partition_faults, a_large_cluster_migrates_repairs_and_backs_up_through_kills) {
  std::string backup;
  int acknowledged = 0;
  {
    test_cluster cluster{test::sized(7U, 32U), partitioned_bank()};
    checked_load load{cluster, cluster.leader() == 1 ? 2U : 1U, true};
    cluster.enable_partitions(test::sized(8U, 64U), test::sized(5U, 3U));
    run_to_step(cluster, 9, migration_steps_of("bulwark.keyed.account"));
    const auto lost = cluster.leader();
    cluster.kill(lost);
    cluster.retire(lost);
    acknowledged = load.increments();
    const auto origin = cluster.node(cluster.nodes().front());
    const auto call = origin.start(origin.backup());
    run_to_step(cluster, 5, is_backup_step);
    cluster.kill(cluster.nodes().back());
    cluster.wait_for_calls();
    backup = call->value.value();
    load.finish();
  }
  EXPECT_GE(check_backup(backup), acknowledged);
}

}  // namespace

}  // namespace bank
