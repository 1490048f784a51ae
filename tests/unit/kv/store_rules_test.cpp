// SPDX-License-Identifier: BSD-3-Clause
// Goal: the third rules count what scripts really cost, and entries of the second rules replay to the same
// results. Method: two real engines on one log. The expected results of the second rules were recorded from
// f0f0d71.
#include <malloc.h>

#include "store_fixture.hpp"

namespace bulwark::kv {
namespace {

using rules_of_the_store = store_fixture;

std::string order_of_similar_keys(int count) {
  return "local t, order = {}, {} for i = 1, " + std::to_string(count) +
         " do t[('s'):rep(201) .. (1000 + i) .. ('n'):rep(213)] = i t[{}] = -i end for _, i in pairs(t) do "
         "order[#order + 1] = i end return redis.sha1hex(table.concat(order, ',') .. tostring({}))";
}

TEST_F(rules_of_the_store, the_second_rules_give_the_results_of_the_earlier_release) {
  store.rules = store_rules::second;
  ask.eval("local page = ('x'):rep(1e6) while true do redis.call('incr', 'n') end");
  EXPECT_EQ(ask("get n"), bulk_reply("39448"));
  EXPECT_EQ(ask.eval(order_of_similar_keys(500)), bulk_reply("95f365ca8666577d33e6de510dd9a8270b42f3f9"));
  EXPECT_THAT(ask("acl setuser u -config|rewrite"), HasSubstr("upgrade of all nodes"));
}

TEST_F(rules_of_the_store, tables_keep_their_order_unless_many_strings_collide) {
  EXPECT_EQ(ask.eval(order_of_similar_keys(20)), bulk_reply("4dc2383d277dc98e5ac96aa912bb8053ce1de32e"));
}

TEST_F(rules_of_the_store, many_similar_strings_fit_the_limit_and_stay_equal_to_their_copies) {
  EXPECT_EQ(ask.eval("local head, tail, seen, found = ('s'):rep(201), ('n'):rep(211), {}, 0 "
                     "for i = 1e5, 14e4, 2 do seen[head .. i .. tail] = i end "
                     "for round = 1, 3 do for i = 1e5, 14e4 do if seen[head .. i .. tail] == i then found = "
                     "found + 1 end end end return found"),
            integer_reply(60'003));
}

TEST_F(rules_of_the_store, holding_a_long_value_costs_nothing) {
  EXPECT_EQ(
      ask.eval(
          "local page, sum = ('U'):rep(1e6), 0 for i = 1, #page do sum = sum + page:byte(i) end return sum"),
      integer_reply(85'000'000));
}

class work_within_instructions : public store_fixture, public testing::WithParamInterface<const char*> {};

/// Each of these has fewer than ten million instructions, and would run for many seconds.
TEST_P(work_within_instructions, counts_against_the_limit) {
  EXPECT_THAT(ask.say({"eval_ro", GetParam(), "0"}), HasSubstr("used up its 10000000 steps"));
}

INSTANTIATE_TEST_SUITE_P(
    script, work_within_instructions,
    testing::Values("local a = ('x'):rep(1e6) local b = a .. 'y' for i = 1, 1e6 do local less = a < b end",
                    "local a = (' '):rep(8e3) .. 1 for i = 1, 1e6 do local sum = a + 1 end",
                    "local t = {} for i = 1, 2e5 do t[i] = i end for i = 1, 2e5 do t[next(t)] = nil end",
                    "local function f() end local function g(...) for i = 1, 1e6 do f(...) end end "
                    "g(unpack({}, 1, 7000))",
                    "local t = {} for i = 1, 99 do t = setmetatable({}, {__index = t}) end for i = 1, 4e6 do "
                    "local x = t.x end",
                    "local t = {} for i = 1, 1e5 do t[struct.unpack('<d', struct.pack('<I4I4', 2e5 - i, 2^30 "
                    "+ i))] = i end",
                    "local pattern = ('x'):rep(1e6) for i = 1, 1e5 do ('a'):find(pattern) end"),
    [](const auto& script) { return std::to_string(script.index); });

TEST_F(rules_of_the_store, cjson_leaks_nothing_when_memory_runs_out) {
  const auto allocated = [] { return ::mallinfo2().hblkhd + ::mallinfo2().uordblks; };
  const auto before = allocated();
  EXPECT_THAT(ask.eval("return #cjson.encode(('\\0'):rep(11e6))"), HasSubstr("not enough memory"));
  EXPECT_LT(allocated(), before + (8U << 20));
}

TEST_F(rules_of_the_store, a_connection_whose_select_failed_does_not_reach_database_0) {
  ask("set order paid");
  store_client cache{store};
  EXPECT_THAT(cache("select 16"), StartsWith("-ERR DB index"));
  for (const auto* line : {"flushdb", "flushall", "get order", "del order", "keys *", "scan 0", "dbsize",
                           "randomkey", "eval 'return 1' 0", "stale 5 get order", "session s 1 del order"})
    EXPECT_THAT(cache(line), HasSubstr("a database that does not exist")) << line;
  EXPECT_EQ(cache("ping"), "+PONG\r\n");
  EXPECT_EQ(cache("select 0"), ok_reply);
  EXPECT_EQ(cache("get order"), bulk_reply("paid"));
  for (const auto* line : {"multi", "select 20", "flushdb"}) cache(line);
  EXPECT_THAT(cache("exec"), StartsWith("-EXECABORT"));
  cache("reset");
  EXPECT_EQ(cache("get order"), bulk_reply("paid"));
}

}  // namespace
}  // namespace bulwark::kv
