// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/log_store_actor.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "bulwark/parts/rest.hpp"
#include "partitions/splits/split_commands.hpp"
#include "split_stages.hpp"

// Goal: the large messages and results of jobs, and stored HTTP responses, are on disk and behave as in
// memory. Method: whole nodes in a test cluster.
namespace letters {
struct letter_text {
  using answer = std::string;
  std::string text{};
};
}  // namespace letters
BULWARK_MESSAGES(letters, 1100, letter_text)

namespace bank {

namespace {

using letters::letter_text;

constexpr int letter_count = 12;

application post_office(const job_storage_options& storage = {}) {
  const auto reverse = [](const letter_text& job) { return std::string{job.text.rbegin(), job.text.rend()}; };
  return {.parts = {durable_jobs({worker_for<letter_text>(reverse)}, storage)}};
}

/// Every third one is small enough to stay in memory.
std::string text_of_letter(int number) {
  return std::string(number % 3 == 0 ? 10 : 3000 * static_cast<std::size_t>(number % 3), 'x') +
         std::to_string(number);
}

void submit_letters(test_cluster& cluster, duration after) {
  for (int number = 0; number < letter_count; ++number)
    cluster.await_with_retries([=](const services& names) {
      return job_queue{names}.submit(std::to_string(number), letter_text{text_of_letter(number)},
                                     {.after = after});
    });
}

void expect_reversed_letters(test_cluster& cluster) {
  for (int number = 0; number < letter_count; ++number) {
    auto result = cluster.await_with_retries([=](const services& names) {
      return job_queue{names}.result<letter_text>(std::to_string(number), 50s);
    });
    std::ranges::reverse(result);
    EXPECT_TRUE(result == text_of_letter(number)) << number;
  }
}

std::uint64_t unfinished_bytes(test_cluster& cluster) {
  return cluster.await_with_retries([](const services& names) { return job_queue{names}.counts(); })
      .unfinished_bytes;
}

TEST(jobs_on_disk, waiting_jobs_move_after_an_upgrade_and_survive_power_cuts_and_a_lost_disk) {
  test_cluster cluster{3, post_office(), on_disk({.starts_unfinalized = true})};
  submit_letters(cluster, 25s);
  EXPECT_GT(unfinished_bytes(cluster), 36'000U);
  cluster.finalize_upgrade();
  cluster.advance(4s);
  EXPECT_LT(unfinished_bytes(cluster), 8000U);
  const auto listed =
      cluster.await_with_retries([](const services& names) { return job_queue{names}.list({}); });
  ASSERT_EQ(listed.jobs.size(), std::size_t{letter_count});
  for (const auto& job : listed.jobs)
    EXPECT_EQ(job.input, pack(letter_text{text_of_letter(std::stoi(job.id))}));
  cluster.lose_disk(2);
  cluster.recover();
  for (const auto node : cluster.nodes()) cluster.power_cut(node);
  cluster.recover();
  expect_reversed_letters(cluster);
}

TEST(jobs_on_disk, they_move_to_their_partition_and_come_back_from_each_backup) {
  std::vector<std::string> backups;
  {
    test_cluster cluster{3, post_office(), on_disk()};
    cluster.advance(2s);
    submit_letters(cluster, 15s);
    cluster.enable_partitions(1);
    ASSERT_TRUE(cluster.run_until([&] { return directory_on(cluster.node(1))->count() > 0; }));
    backups.push_back(cluster.node(1).await(cluster.node(1).backup()));
    cluster.wait_until_stable();
    EXPECT_LT(unfinished_bytes(cluster), 8000U);
    expect_reversed_letters(cluster);
    backups.push_back(cluster.node(1).await(cluster.node(1).backup()));
  }
  for (const auto& backup : backups)
    for (const std::uint32_t partitions : {0, 1}) {
      test_cluster restored{3, post_office(), {.partitions = partitions, .backup = backup}};
      expect_reversed_letters(restored);
    }
}

constexpr std::uint32_t jobs_partition = 1;
constexpr std::uint64_t parcel_bytes = 250'000, parcel_count = 16;
/// These take several pages to read, and several commands to drop.
constexpr int postcard_count = 9000;

void submit_parcels(test_cluster& cluster) {
  for (std::uint64_t number = 0; number < parcel_count; ++number)
    cluster.await_with_retries([=](const services& names) {
      return job_queue{names}.submit("parcel " + std::to_string(number),
                                     letter_text{std::string(parcel_bytes, 'p')}, {.after = 1h});
    });
}

void submit_postcards(test_cluster& cluster) {
  const job_queue jobs{cluster.node(1).services()};
  for (int number = 0; number < postcard_count; ++number) {
    cluster.node(1).start(jobs.submit("postcard " + std::to_string(number), letter_text{}, {.after = 1h}));
    if (number % 300 == 299) cluster.wait_for_calls();
  }
}

std::uint64_t waiting_jobs(test_cluster& cluster) {
  const auto counted =
      cluster.await_with_retries([](const services& names) { return job_queue{names}.counts(); });
  return counted.kinds.begin()->second.waiting;
}

void expect_no_jobs_in_snapshots_of_root(test_cluster& cluster) {
  for (const auto node : cluster.nodes()) {
    const auto newest = cluster.call<consensus::log_snapshot_part>(
        cluster.find('n' + std::to_string(node) + "/consensus/log"),
        consensus::log_read_snapshot{.bytes_max = 1});
    EXPECT_LT(newest.part.of.total, 10'000U);
  }
}

TEST(job_splits, no_value_crosses_the_network_in_a_split_or_after_a_restore) {
  std::vector<std::string> backups;
  for (const bool is_in_memory : {false, true}) {
    test_cluster cluster{3, post_office(),
                         on_disk({.partitions = is_in_memory ? 1U : 0U, .starts_unfinalized = is_in_memory})};
    cluster.advance(2s);
    submit_parcels(cluster);
    submit_letters(cluster, 15s);
    const auto before = cluster.traffic().bytes_sent;
    if (!is_in_memory) {
      cluster.enable_partitions(1);
      run_to(cluster, split_stage::dropped, root_index, jobs_partition);
    }
    cluster.wait_until_stable();
    EXPECT_LT(cluster.traffic().bytes_sent - before, parcel_count * parcel_bytes / 4);
    backups.push_back(cluster.node(1).await(cluster.node(1).backup()));
    expect_reversed_letters(cluster);
  }
  for (const auto& backup : backups) {
    test_cluster restored{4, post_office(), on_disk({.partitions = 1, .backup = backup})};
    restored.wait_until_stable();
    EXPECT_LT(restored.traffic().bytes_sent, parcel_count * parcel_bytes / 4);
    expect_reversed_letters(restored);
    EXPECT_EQ(waiting_jobs(restored), parcel_count);
    expect_no_jobs_in_snapshots_of_root(restored);
    for (const auto node : restored.nodes()) restored.power_cut(node);
    restored.recover();
    expect_reversed_letters(restored);
  }
}

TEST(job_splits, no_job_that_is_submitted_meanwhile_fails_or_is_lost) {
  test_cluster cluster{3, post_office(), on_disk()};
  cluster.advance(2s);
  cluster.enable_partitions(1);
  constexpr std::uint64_t count = 500;
  for (std::uint64_t number = 0; number < count; ++number, cluster.advance(4ms)) {
    const auto node = cluster.node(static_cast<std::uint32_t>(number % 3 + 1));
    node.start(job_queue{node.services()}.submit(std::to_string(number), letter_text{text_of_letter(1)},
                                                 {.after = 1h}));
  }
  cluster.wait_for_calls();
  EXPECT_THAT(cluster.log(), testing::HasSubstr("the partition jobs has split off from root"));
  cluster.wait_until_stable();
  EXPECT_EQ(waiting_jobs(cluster), count);
}

TEST(job_splits, a_running_attempt_goes_on_and_completes_once) {
  int attempts = 0;
  const auto slow = [&attempts](const letter_text& job) {
    ++attempts;
    return wait_for(6s).then([text = job.text] { return text; });
  };
  test_cluster cluster{3, {.parts = {durable_jobs({worker_for<letter_text>(slow)})}}, on_disk()};
  cluster.advance(2s);
  const job_queue jobs{cluster.node(1).services()};
  cluster.node(1).await(jobs.submit("slow", letter_text{text_of_letter(1)}));
  cluster.advance(1s);
  cluster.enable_partitions(1);
  run_to(cluster, split_stage::dropped, root_index, jobs_partition);
  EXPECT_EQ(cluster.node(1).await(jobs.result<letter_text>("slow", 20s)), text_of_letter(1));
  EXPECT_EQ(attempts, 1);
}

TEST(job_split_faults, a_node_or_all_lose_power_at_each_stage_and_each_backup_is_whole) {
  constexpr int stages = 6, victims = 4;
  for (int scenario = test::sized(4, 0); scenario < stages * victims && !HasFailure();
       scenario += test::sized(5, 1)) {
    SCOPED_TRACE("scenario " + std::to_string(scenario));
    const auto victim = static_cast<std::uint32_t>(scenario % victims);
    std::string backup;
    {
      test_cluster cluster{3, post_office(), on_disk()};
      cluster.advance(2s);
      submit_letters(cluster, 15s);
      cluster.enable_partitions(1);
      run_to(cluster, static_cast<split_stage>(scenario / victims), root_index, jobs_partition);
      for (const auto node : cluster.nodes())
        if (victim == 0 || node == victim) cluster.power_cut(node);
      if (victim == 0) cluster.recover();
      const auto node = cluster.node(victim % 3 + 1);
      ASSERT_TRUE(cluster.run_until([&] { return directory_on(node)->count() > 0; }));
      backup = node.await(node.backup().retry({.tries = 10, .is_repeatable = true}));
      cluster.recover();
      expect_reversed_letters(cluster);
    }
    test_cluster restored{1, post_office(), {.backup = backup}};
    expect_reversed_letters(restored);
  }
}

TEST(job_split_faults, many_jobs_arrive_whole_although_a_late_founder_finds_some_dropped) {
  test_cluster cluster{3, post_office(), on_disk()};
  cluster.advance(2s);
  submit_letters(cluster, 50s);
  submit_postcards(cluster);
  cluster.enable_partitions(1);
  const auto late = cluster.leader() % 3 + 1;
  const auto hidden = directory_on(cluster.node(late));
  run_to(cluster, split_stage::begun, root_index, jobs_partition);
  // The late node hears of the seed only when the root has dropped some jobs, and cannot go on for a while.
  consensus::splits::split_state sealed;
  const auto hide_seed = [&] {
    if (const auto state = hidden->splits_of(root_index); state.keeps_jobs()) sealed = state;
    if (sealed.keeps_jobs()) hidden->set_splits(root_index, {});
    return directory_on(cluster.node(cluster.leader()))->leader_of(jobs_partition) != 0;
  };
  ASSERT_TRUE(cluster.run_until(hide_seed));
  const auto node = cluster.node(late);
  const consensus::splits::split_command drop{consensus::splits::split_step::drop, jobs_partition, 0};
  node.await(ask<consensus::submit_result>(hidden->find_local(root_index, {}), 5s,
                                           consensus::submit{1, encode(drop)}));
  cluster.advance(50ms);
  hidden->set_splits(root_index, sealed);
  cluster.advance(2s);
  EXPECT_TRUE(is_warned(cluster, "the root has begun to drop the sealed jobs"));
  run_to(cluster, split_stage::dropped, root_index, jobs_partition);
  cluster.wait_until_stable();
  cluster.advance(4s);
  expect_no_jobs_in_snapshots_of_root(cluster);
  cluster.kill(cluster.leader());
  expect_reversed_letters(cluster);
  EXPECT_EQ(waiting_jobs(cluster), std::uint64_t{postcard_count});
}

TEST(jobs_on_disk, a_limit_that_is_set_counts_the_disk_too) {
  test_cluster cluster{1, post_office({.bytes_max = 1u << 20}), on_disk()};
  cluster.advance(2s);
  const job_queue jobs{cluster.node(1).services()};
  const auto submit = [&](int id) {
    return cluster.node(1).try_await(
        jobs.submit(std::to_string(id), letter_text{std::string(250'000, 'x')}, {.after = 1h}));
  };
  for (int id = 0; id < 4; ++id) ASSERT_TRUE(submit(id));
  EXPECT_EQ(submit(4).error(), service_error::overloaded);
  cluster.node(1).await(jobs.steer(consensus::jobs::order::cancel, "0"));
  EXPECT_TRUE(submit(4));
}

TEST(responses_on_disk, a_retry_gets_its_response_from_any_node_and_from_a_backup_until_it_expires) {
  constexpr int requests = 48;
  int calls = 0;
  const auto count = [&] { return std::to_string(++calls) + std::string(250'000, '.'); };
  const application app{
      .parts = {http_front({rest::route("POST /count", count), rest::route("PUT /count", count)},
                           {.idempotency = {.retention = 20s}})}};
  const auto call_number = [](const test_node& node, int key) {
    const auto answer = node.post("/count", {}, std::to_string(key));
    EXPECT_EQ(answer.status, 200U) << answer.body.substr(0, 200);
    return std::atoi(answer.body.c_str() + 1);
  };
  std::optional<test_cluster> running{std::in_place, 3, app, on_disk({.snapshot_bytes = 4u << 20})};
  auto& cluster = *running;
  cluster.advance(2s);
  for (int key = 1; key <= requests; ++key) ASSERT_EQ(call_number(cluster.node(1), key), key);
  cluster.power_cut(2);
  cluster.recover();
  for (int key = 1; key <= requests; key += 5) EXPECT_EQ(call_number(cluster.node(2), key), key);
  EXPECT_EQ(cluster.node(3).await(cluster.node(3).http({"PUT", "/count", "", "1"})).status, 400U);
  EXPECT_EQ(call_number(cluster.node(3), 0), requests + 1);
  cluster.enable_partitions(1);
  cluster.advance(1s);
  const auto backup = cluster.node(1).await(cluster.node(1).backup());
  EXPECT_NE(backup.find("bwrows1"), std::string::npos) << "no response has gone to disk";
  cluster.advance(25s);
  EXPECT_EQ(call_number(cluster.node(1), 1), requests + 2);
  running.emplace(1, app, test_cluster_options{.backup = backup});
  for (int key = 1; key <= requests; key += 5) EXPECT_EQ(call_number(running->node(1), key), key);
}

}  // namespace

}  // namespace bank
