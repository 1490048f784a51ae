// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>
#include <functional>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/consensus/core/job_table.hpp"
#include "bulwark/consensus/core/merged_replies.hpp"
#include "bulwark/consensus/core/state_unavailable.hpp"
#include "tier.hpp"

// Goal: a shard is served by at most one table, and arrives whole. Method: seeded histories in which movers
// lose, delay and repeat their steps.
namespace bulwark::consensus::keys {

namespace {

using migration::action;

/// A table with one host, which gives up what it is asked to.
struct hosted_table {
  view send(exchange command = {}) {
    ++host.turn;
    command.host = host;
    command.now_ms = now_ms;
    command.retention_ms = 1'000'000;
    command.receipt_retention_ms = 3000;
    command.given_up = std::exchange(to_give_up, {});
    auto reply = table.apply(command);
    to_give_up = reply.to_give_up;
    return reply;
  }

  [[nodiscard]] const grant& owner_of(const std::string& key) const {
    return table.kept.shards[shard_of(key)].owner;
  }
  [[nodiscard]] const migration::progress& progress() const { return table.kept.migration_progress; }

  key_table table{};
  holder host{1, 1};
  std::int64_t now_ms = 0;
  std::vector<std::uint32_t> to_give_up{};
};

/// Returns the command that a mover would send now. It may be applied at any later time, and repeatedly.
template <class Table>
std::function<void()> plan_step(Table& root, Table& partition, std::uint32_t shard) {
  const auto& target = partition.kept.migration_progress;
  const auto next = migration::next_action(root.kept.migration_progress, target, shard);
  if (next == action::copy)
    return [&partition, page = root.answer(migration::read_page{target.next_in(shard)})] {
      partition.apply(page);
    };
  auto* const receiver = next == action::open ? &partition : &root;
  return [=] { receiver->apply(migration::step{next, shard}); };
}

void migrate(hosted_table& root, hosted_table& partition, std::uint32_t shard) {
  while (!migration::contains(root.progress().erased, shard)) {
    root.send();
    plan_step(root.table, partition.table, shard)();
  }
  partition.send();
}

class migration_history {
 public:
  explicit migration_history(std::uint64_t seed) : random_{seed} {
    root_.table.kept.version = 1'000'000;  // The root has a long history, so its fencing tokens are high.
    root_.send();
  }

  void run() {
    for (int step = 0; root_.progress().erased != migration::all_shards && !testing::Test::HasFailure();
         ++step) {
      ASSERT_LT(step, 100'000);
      use_key(std::to_string(random_.below(150)));
      if (step < 200) continue;
      const auto shard =
          migration::choose_shard(root_.progress(), ~root_.progress().erased, random_.below(4) == 0);
      if (shard) sent_.push_back(plan_step(root_.table, partition_of(*shard).table, *shard));
      if (random_.below(3) != 0) sent_.back()();
      sent_[random_.below(sent_.size())]();
      if (step % 50 == 0) check_scan();
    }
    EXPECT_EQ(root_.table.answer(count{0}).bytes + root_.table.kept.requests.bytes, 0U);
    for (int key = 0; key < 150; ++key) EXPECT_TRUE(use_key(std::to_string(key)));
  }

 private:
  hosted_table& partition_of(std::uint32_t shard) { return partitions_[shard % 2]; }

  /// Reads and changes the key wherever it is served.
  bool use_key(const std::string& key) {
    auto& partition = partition_of(shard_of(key));
    if (random_.below(2) == 0) root_.send();
    if (partition.progress().is_partition) partition.send();
    EXPECT_FALSE(root_.owner_of(key).host != 0 && partition.owner_of(key).host != 0)
        << "a shard has two hosts";
    EXPECT_EQ(partition.progress().opened & ~root_.progress().moved, 0U)
        << "the root still answers reads of an open shard";
    auto& server = root_.owner_of(key).host != 0 ? root_ : partition;
    const auto token = server.owner_of(key).token;
    if (token == 0) return false;
    EXPECT_GE(token, std::exchange(tokens_[key], token));
    auto& keys = server.table.kept.shards[shard_of(key)].keys;
    EXPECT_EQ(keys.contains(key) ? keys.at(key).state.bytes : "", values_[key]);
    EXPECT_EQ(server.table.kept.requests.entries.contains(scoped_name(key, values_[key])),
              !values_[key].empty());
    values_[key] += 'x';
    server.send({.saves = {{key, {{"s", values_[key]}}}}, .handled = {{key, values_[key], {1}}}});
    return true;
  }

  /// A backup takes the same shards from each table as a scan does.
  void check_scan() {
    const auto moved = root_.progress().moved;
    std::map<std::string, std::string> found;
    key_scan::scan_query query{.count = 9};
    do {
      const auto part = [&](const hosted_table& source, migration::shard_mask shards) {
        query.shards = shards;
        return source.table.answer(query);
      };
      const auto page = merge_replies(
          query, {part(root_, ~moved), part(partitions_[0], moved), part(partitions_[1], moved)});
      for (const auto& entry : page.keys) found[entry.key] += entry.state.bytes;
      query.after = page.next;
    } while (!query.after.empty());
    EXPECT_EQ(found, values_);
  }

  random_stream random_;
  hosted_table root_;
  std::array<hosted_table, 2> partitions_;
  std::vector<std::function<void()>> sent_;
  std::map<std::string, std::string> values_;
  std::map<std::string, std::uint64_t> tokens_;
};

TEST(migration, lost_late_and_repeated_steps_lose_no_write) {
  for (int seed = 1; seed <= bulwark::test::sized(5, 300) && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    migration_history{static_cast<std::uint64_t>(seed)}.run();
  }
}

TEST(migration, expiry_times_and_defaults_keep_their_meaning) {
  hosted_table root, partition;
  migrate(root, partition, shard_of("other"));
  partition.send({.default_state = {"s", "newer"}});
  for (; partition.now_ms < 50'000; partition.now_ms += 1000) partition.send();
  root.send({.saves = {{"k", {.default_version = 1, .extensions = {{.retention_ms = 3000}}}}},
             .handled = {{"k", "sender", {.delivered = {1, 1}}, true}},
             .default_state = {"s", "older"}});
  root.table.kept.dead_reminders[scoped_name("k", "wake")] = {"k", "wake"};
  migrate(root, partition, shard_of("k"));

  const auto look = [&](bool keeps_receipts) {
    partition.now_ms += 1000;
    return partition.send(
        {.loads = {"k"}, .lookups = {receipt_name("k", "sender")}, .keeps_receipts = keeps_receipts});
  };
  const auto reply = look(false);
  EXPECT_EQ(reply.defaults.at(reply.loaded.at(0).default_version - 1).bytes, "older");
  EXPECT_EQ(reply.usage.dead_reminders, 1U);
  for (int second = 0; second < 9; ++second) EXPECT_EQ(look(true).requests.at(0).delivered.serial, 1U);
  EXPECT_EQ(look(false).loaded.at(0), kept_key{});
  EXPECT_EQ(look(false).requests.at(0).delivered.serial, 0U);
  EXPECT_THROW(static_cast<void>(root.table.answer(count{})), state_unavailable);
}

TEST(migration, a_large_shard_moves_in_bounded_pages_and_back) {
  hosted_table root, partition;
  root.send();
  exchange command;
  for (int id = 0; id < 70'000; ++id)
    command.handled.push_back({id % 10 == 0 ? "k" : "other",
                               std::to_string(id),
                               {1, {"s", std::string(id % 10 == 0 ? 900 : 0, 'v')}}});
  root.send(command);
  const auto before = root.table.kept.requests.entries;
  migrate(root, partition, shard_of("k"));
  EXPECT_EQ(partition.table.kept.requests.entries.size(), 7000U);
  EXPECT_EQ(root.table.kept.requests.entries.size(), 63'000U);
  root.table.take_back(partition.table, shard_of("k"));
  EXPECT_TRUE(root.table.kept.requests.entries == before);
  EXPECT_LT(root.table.answer(migration::read_page{{shard_of("k")}}).requests.size(), batch_bytes_max / 900);
}

TEST(migration, a_running_job_reports_to_the_partition) {
  jobs::job_table root, partition;
  for (int id = 0; id < 9000; ++id) root.apply(jobs::submit{std::to_string(id), "mail"});
  const auto running = root.apply(jobs::exchange{.runner = {1, 1, 1}, .wants = {{"mail", 1, 1}}}).jobs.at(0);
  while (root.kept.migration_progress.erased == 0) {
    plan_step(root, partition, 0)();
    EXPECT_THROW(root.apply(jobs::submit{"late", "mail"}), state_unavailable);
  }
  EXPECT_TRUE(root.kept.jobs.empty());
  partition.apply(jobs::exchange{.runner = {1, 1, 2}, .reports = {{running.id, running.token}}});
  const auto counted = partition.answer(jobs::count{}).kinds.at("mail");
  EXPECT_EQ(counted.so_far.done, 1U);
  EXPECT_EQ(counted.ready, 8999U);
}

}  // namespace

}  // namespace bulwark::consensus::keys
