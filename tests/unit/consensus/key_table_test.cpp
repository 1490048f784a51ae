// SPDX-License-Identifier: BSD-3-Clause
// Goal: a shard has one host, only that host saves its keys, and no host is evicted while its lease may still
// be valid.
// Method: in examples, hosts join, leave and fall silent. The two clocks of a lease are checked with random
// delays.
#include "bulwark/consensus/core/key_table.hpp"

#include <gmock/gmock.h>

#include "bulwark/actors/core/random.hpp"

namespace bulwark::consensus::keys {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::UnorderedElementsAre;

class key_table_test : public testing::Test {
 protected:
  view send(holder& sender, exchange request = {}) {
    ++sender.turn;
    request.host = sender;
    return table.apply(request);
  }
  /// Lets all hosts give up the shards that they are asked to. Returns the number of shards that moved.
  std::size_t settle(const std::vector<holder*>& hosts) {
    std::size_t moved = 0;
    for (int round = 0; round < 70; ++round)
      for (auto* host : hosts) {
        const auto surplus = send(*host).to_give_up;
        moved += surplus.size();
        send(*host, {.given_up = surplus});
      }
    return moved;
  }
  std::vector<std::uint32_t> shards() {
    std::vector<std::uint32_t> shard_counts;
    for (const auto& host : table.answer(count{}).hosts) shard_counts.push_back(host.shards);
    return shard_counts;
  }
  static save value(const std::string& bytes) { return {"k", {{"s", bytes}}}; }
  std::string stored(holder& sender) { return send(sender, {.loads = {"k"}}).loaded.at(0).state.bytes; }

  key_table table;
  holder a{1, 1}, b{2, 2}, c{3, 3};
};

TEST(shard_of, never_changes_and_spreads_keys_evenly) {
  EXPECT_EQ(shard_of("a"), (0xe40c292cU ^ 0xe40cU) % 64) << "FNV-1a of that is e40c292c";
  std::vector<int> counts(shard_count);
  for (int key = 0; key < 64'000; ++key) ++counts[shard_of("user-" + std::to_string(key))];
  EXPECT_THAT(counts, testing::Each(testing::AllOf(testing::Gt(850), testing::Lt(1150))));
}

TEST_F(key_table_test, shards_move_to_hosts_that_join_and_no_more_than_it_takes) {
  send(a);
  send(b);
  EXPECT_EQ(settle({&a, &b}), 32u);
  EXPECT_EQ(settle({&a, &b, &c}), 21u);
  EXPECT_THAT(shards(), UnorderedElementsAre(21, 21, 22));
}

TEST_F(key_table_test, one_that_drains_gives_up_all_unless_it_is_the_last) {
  settle({&a, &b});
  send(a, {.drains = true});
  EXPECT_EQ(settle({&a, &b}), 32u);
  send(b, {.drains = true});
  EXPECT_EQ(settle({&a, &b}), 0u);
  EXPECT_THAT(shards(), ElementsAre(64));
}

TEST_F(key_table_test, only_the_host_of_a_shard_writes_its_rows) {
  const auto id = scoped_name("k", "request");
  const exchange_extension rows{
      .knows_rows = true, .records = {{"k", {{"s", "1"}}}}, .requests = {{id, {}, {.message_type = 7}}}};
  send(a);
  for (auto* sender : {&b, &a}) {
    send(*sender, {.extension = rows});
    const auto found = table.answer(read_rows{.host = a.id, .keys = {"k"}, .requests = {id}});
    EXPECT_EQ(found.records.at(0).state.bytes, sender == &a ? "1" : "");
    EXPECT_EQ(found.requests.at(0).message_type, sender == &a ? 7u : 0u);
  }
}

TEST_F(key_table_test, only_the_host_of_a_shard_saves_its_keys) {
  const auto before = send(a, {}).grants.at(shard_of("k")).token;
  send(a, {.saves = {value("1")}});
  send(b, {.saves = {value("not its own")}});
  EXPECT_GT(send(b, {.silent = {a}}).grants.at(shard_of("k")).token, before);
  EXPECT_TRUE(send(a, {.saves = {value("late")}}).is_dismissed);
  EXPECT_EQ(stored(b), "1");
}

TEST_F(key_table_test, an_exchange_that_comes_late_changes_nothing) {
  send(a);
  const exchange first{.host = {1, 1, ++a.turn}, .saves = {value("1")}};
  table.apply(first);
  send(a, {.saves = {value("2")}});
  table.apply(first);
  EXPECT_EQ(stored(a), "2");
}

TEST_F(key_table_test, reminders_are_told_to_whoever_has_the_key_also_after_a_restore) {
  send(a);
  send(a, {.saves = {{"k", {{}, {{"pay", 100}}}}}});
  key_table restored;
  restored.kept = table.kept;
  table = restored;
  EXPECT_TRUE(send(a, {.now_ms = 99}).due.empty());
  EXPECT_TRUE(send(b, {.now_ms = 100}).due.empty());
  EXPECT_THAT(send(b, {.now_ms = 100, .silent = {a}}).due, ElementsAre("k"));
  EXPECT_TRUE(send(b, {.now_ms = 100, .saves = {{"k", {}}}}).due.empty());
  EXPECT_EQ(table.answer(count{}).bytes, 0u) << "an empty key is not stored";
}

TEST_F(key_table_test, says_when_it_is_full) {
  table = key_table{100};
  EXPECT_FALSE(send(a).is_full);
  EXPECT_TRUE(send(a, {.saves = {value("1")}}).is_full);
}

TEST(silence_watch, dismisses_nobody_whose_lease_may_last) {
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    random_stream random{seed};
    silence_watch watch;
    holder other{1, 1, 1};
    instant now{1h}, first_sent = now;
    int evictions = 0;
    for (int step = 0; step < 300; ++step) {
      if (random.below(20) == 0) {
        ++other.turn;
        first_sent = now;
      }
      now += random.below(random.below(9) ? 600 : 9000) * 1ms;
      watch.saw({other}, now);
      if (watch.silent().empty()) continue;
      ++evictions;
      ASSERT_GT(now, first_sent + holder_lease) << "seed " << seed;
    }
    EXPECT_GT(evictions, 0);
  }
}

TEST(silence_watch, does_not_count_the_time_in_which_it_heard_nothing_itself) {
  silence_watch watch;
  watch.saw({{1, 1, 1}}, instant{1h});
  watch.saw({{1, 1, 1}}, instant{2h});
  EXPECT_TRUE(watch.silent().empty());
}

}  // namespace
}  // namespace bulwark::consensus::keys
