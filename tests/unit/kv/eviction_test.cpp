// SPDX-License-Identifier: BSD-3-Clause
// Goal: the memory limit holds, each policy evicts the keys that it should, and all replicas evict the same
// keys.
// Method: far more data than fits is written to two replicas, one of which is restored from a snapshot
// midway.
#include "store_fixture.hpp"

namespace bulwark::kv {
namespace {

struct memory_bound : store_fixture {
  static constexpr std::uint64_t bound = 100'000;

  void limit(const std::string& policy) {
    ASSERT_EQ(ask("config set maxmemory " + std::to_string(bound) + " maxmemory-policy " + policy), ok_reply);
  }
  std::string put(const std::string& key, const std::string& options = "") {
    return ask("set " + key + " " + std::string(100, 'v') + " " + options);
  }
  std::size_t count(const std::string& pattern) { return strings_in(ask("keys " + pattern)).size(); }
};

struct each_policy : memory_bound, testing::WithParamInterface<std::string> {};

TEST_P(each_policy, keeps_the_bound_and_evicts_the_same_keys_on_a_restored_replica) {
  limit(GetParam());
  for (int i = 0; i < 100; ++i) put("lasting" + std::to_string(i));
  for (int i = 1000; i < 4000; ++i) {
    const auto set = "set k" + std::to_string(i) + " " + std::string(100, 'v') + " ex 1000";
    std::string reply;
    switch (i % 4) {
      case 0: reply = ask(set); break;
      case 1: reply = ask.transact({set}); break;
      case 2: reply = ask("session s " + std::to_string(i / 4 - 249) + " " + set); break;
      default: reply = ask("eval 'return redis.call(unpack(ARGV))' 0 " + set);
    }
    ASSERT_THAT(reply, testing::EndsWith(ok_reply)) << i;
    ASSERT_LE(totals().bytes, bound + keyspace::overhead_bytes) << i;
    store.pass(1);
    if (i == 2000) store.restore_follower();
    if (i == 3000) store.fail_over();
  }
  EXPECT_GT(totals().bytes, bound * 9 / 10) << "no more goes than has to";
  EXPECT_EQ(count("lasting*") == 100, GetParam().starts_with("volatile"));
  const auto latest = count("k39??");
  if (GetParam().ends_with("random"))
    EXPECT_LT(latest, 100u);
  else
    EXPECT_GE(latest, GetParam() == "volatile-ttl" ? 100u : 98u);
}

INSTANTIATE_TEST_SUITE_P(eviction, each_policy,
                         testing::Values("allkeys-lru", "allkeys-lfu", "allkeys-random", "volatile-lru",
                                         "volatile-lfu", "volatile-random", "volatile-ttl"),
                         [](auto named) { return named.param.replace(named.param.find('-'), 1, "_"); });

TEST_F(memory_bound, refuses_where_the_policy_names_no_key_and_takes_again_after_a_deletion) {
  for (const auto* policy : {"noeviction", "volatile-lru", "volatile-random", "volatile-ttl"}) {
    ask("flushall");
    limit(policy);
    std::size_t stored = 0;
    while (stored < 1000 && put("k" + std::to_string(stored)) == ok_reply) ++stored;
    EXPECT_THAT(put("more"), StartsWith("-OOM")) << policy;
    EXPECT_EQ(totals().keys, stored);
    EXPECT_EQ(ask("del k0 k1"), integer_reply(2));
    EXPECT_EQ(put("more"), ok_reply);
  }
}

TEST_F(memory_bound, takes_keys_that_have_ended_before_any_other) {
  limit("allkeys-random");
  for (int i = 0; i < 200; ++i) {
    put("lasting" + std::to_string(i));
    put("k" + std::to_string(i), "px 10");
  }
  store.pass(11);
  EXPECT_EQ(ask("set large " + std::string(40'000, 'v')), ok_reply);
  EXPECT_EQ(count("lasting*"), 200u);
}

TEST_F(memory_bound, evicts_nothing_for_what_could_never_fit) {
  limit("allkeys-lru");
  put("k");
  EXPECT_THAT(ask("set large " + std::string(bound, 'v')), StartsWith("-OOM"));
  EXPECT_EQ(totals().keys, 1u);
}

TEST_F(memory_bound, holds_at_once_when_it_is_lowered) {
  for (int i = 0; i < 2000; ++i) put("k" + std::to_string(i));
  limit("allkeys-lru");
  EXPECT_LE(totals().bytes, bound);
  EXPECT_EQ(totals().evicted + totals().keys, 2000u);
}

TEST_F(memory_bound, is_passed_by_one_value_at_most_however_short_the_commands_that_make_it) {
  limit("noeviction");
  for (const std::string line_template :
       {"setrange K 50000 x", "setbit K 400000 1", "copy large K replace"}) {
    std::vector<std::string> lines;
    lines.reserve(100);
    std::vector<std::string> scripted{
        "eval", "for _, line in ipairs(ARGV) do redis.call(line:match('(%S+) (%S+) (%S+) (%S+)')) end", "0"};
    for (int i = 0; i < 100; ++i)
      lines.push_back(
          std::string{line_template}.replace(line_template.find('K'), 1, "k" + std::to_string(i)));
    scripted.insert(scripted.end(), lines.begin(), lines.end());
    for (const bool by_script : {false, true}) {
      ask("flushall");
      ask("setrange large 50000 x");
      EXPECT_THAT(by_script ? ask.say(scripted) : ask.transact(lines), HasSubstr("-OOM"));
      EXPECT_LE(totals().bytes, bound + 51'000) << line_template;
    }
  }
}

}  // namespace
}  // namespace bulwark::kv
