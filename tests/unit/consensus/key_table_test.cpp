// SPDX-License-Identifier: BSD-3-Clause
// Goal: a shard has one host, only that one saves its keys, and nobody is dismissed while its lease may last.
// Method: hosts that come, go and fall silent, by example; the two clocks of a lease with random delays.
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
  view say(holder& who, exchange what = {}) {
    ++who.turn;
    what.host = who;
    return table.apply(what);
  }
  /// All give up what they are asked to; returns how many shards that were.
  std::size_t settle(const std::vector<holder*>& all) {
    std::size_t moved = 0;
    for (int round = 0; round < 70; ++round)
      for (auto* one : all) {
        const auto asked = say(*one).to_give_up;
        moved += asked.size();
        say(*one, {.given_up = asked});
      }
    return moved;
  }
  std::vector<std::uint32_t> shards() {
    std::vector<std::uint32_t> all;
    for (const auto& one : table.answer(count{}).hosts) all.push_back(one.shards);
    return all;
  }
  static save value(const std::string& bytes) { return {"k", {{"s", bytes}}}; }
  std::string stored(holder& who) { return say(who, {.loads = {"k"}}).loaded.at(0).state.bytes; }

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
  say(a), say(b);
  EXPECT_EQ(settle({&a, &b}), 32u);
  EXPECT_EQ(settle({&a, &b, &c}), 21u);
  EXPECT_THAT(shards(), UnorderedElementsAre(21, 21, 22));
}

TEST_F(key_table_test, one_that_drains_gives_up_all_unless_it_is_the_last) {
  settle({&a, &b});
  say(a, {.drains = true});
  EXPECT_EQ(settle({&a, &b}), 32u);
  say(b, {.drains = true});
  EXPECT_EQ(settle({&a, &b}), 0u);
  EXPECT_THAT(shards(), ElementsAre(64));
}

TEST_F(key_table_test, only_the_host_of_a_shard_saves_its_keys) {
  const auto before = say(a, {}).grants.at(shard_of("k")).token;
  say(a, {.saves = {value("1")}});
  say(b, {.saves = {value("not its own")}});
  EXPECT_GT(say(b, {.silent = {a}}).grants.at(shard_of("k")).token, before);
  EXPECT_TRUE(say(a, {.saves = {value("late")}}).is_dismissed);
  EXPECT_EQ(stored(b), "1");
}

TEST_F(key_table_test, an_exchange_that_comes_late_changes_nothing) {
  say(a);
  const exchange first{.host = {1, 1, ++a.turn}, .saves = {value("1")}};
  table.apply(first);
  say(a, {.saves = {value("2")}});
  table.apply(first);
  EXPECT_EQ(stored(a), "2");
}

TEST_F(key_table_test, reminders_are_told_to_whoever_has_the_key_also_after_a_restore) {
  say(a);
  say(a, {.saves = {{"k", {{}, {{"pay", 100}}}}}});
  key_table restored;
  restored.kept = table.kept;
  table = restored;
  EXPECT_TRUE(say(a, {.now_ms = 99}).due.empty());
  EXPECT_TRUE(say(b, {.now_ms = 100}).due.empty());
  EXPECT_THAT(say(b, {.now_ms = 100, .silent = {a}}).due, ElementsAre("k"));
  EXPECT_TRUE(say(b, {.now_ms = 100, .saves = {{"k", {}}}}).due.empty());
  EXPECT_EQ(table.answer(count{}).bytes, 0u) << "an empty key is not stored";
}

TEST_F(key_table_test, says_when_it_is_full) {
  table = key_table{100};
  EXPECT_FALSE(say(a).is_full);
  EXPECT_TRUE(say(a, {.saves = {value("1")}}).is_full);
}

TEST(silence_watch, dismisses_nobody_whose_lease_may_last) {
  for (std::uint64_t seed = 0; seed < 200; ++seed) {
    random_stream random{seed};
    silence_watch watch;
    holder other{1, 1, 1};
    instant now{1h}, first_sent = now;
    int dismissals = 0;
    for (int step = 0; step < 300; ++step) {
      if (random.below(20) == 0) ++other.turn, first_sent = now;
      now += random.below(random.below(9) ? 600 : 9000) * 1ms;
      watch.saw({other}, now);
      if (watch.silent().empty()) continue;
      ++dismissals;
      ASSERT_GT(now, first_sent + holder_lease) << "seed " << seed;
    }
    EXPECT_GT(dismissals, 0);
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
