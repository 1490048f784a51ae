// SPDX-License-Identifier: BSD-3-Clause
// Goal: no command multiplies its input into unbounded memory or work, and large work leaves the replica's
// thread. Method: commands with long names and repeated keys run on two replicas.
#include "store_fixture.hpp"

namespace bulwark::kv {
namespace {

struct command_budgets : store_fixture {
  /// Runs the command for each `i` from 1 to `count`.
  void fill(int count, const std::string& call) {
    ASSERT_EQ(ask.eval("for i = 1, " + std::to_string(count) + " do redis.call(" + call + ") end"),
              null_reply);
  }

  static std::string repeated(const std::string& words, int count) {
    std::string line;
    for (; count > 0; --count) line.append(" ").append(words);
    return line;
  }

  void expect_refusal(const std::string& line, const std::string& error) {
    const auto before = store.leader().hash();
    EXPECT_THAT(ask(line).substr(0, 300), HasSubstr(error)) << line.substr(0, 40);
    EXPECT_EQ(store.leader().hash(), before) << line.substr(0, 40);
  }

  bool takes_long(const std::vector<std::string>& lines) {
    batch_writer batch{{}, {.is_extended = true, .is_typed = true}};
    for (const auto& line : lines) add_words(batch, line);
    return store.leader().may_take_long(std::move(batch).take());
  }

  const std::string long_name = std::string(60'000, 'n');
};

TEST_F(command_budgets, names_in_pending_entries_count_against_maxmemory) {
  fill(100, "'xadd', 's', i, 'f', i");
  ask("xgroup create s g 0");
  ask("xgroup create s " + long_name + " 0");
  ask("config set maxmemory 1mb");
  expect_refusal("xreadgroup group g " + long_name + " streams s >", "-OOM");
  expect_refusal("xreadgroup group g " + long_name + " block 1 streams s >", "-OOM");
  expect_refusal("session client 1 xreadgroup group " + long_name + " c streams s >", "-OOM");
  EXPECT_THAT(ask("xreadgroup group g c streams s >"), StartsWith("*1"));
  expect_refusal("xautoclaim s g " + long_name + " 0 0", "-OOM");
  for (int id = 1; id <= 100; ++id) ask("xclaim s g " + long_name + " 0 " + std::to_string(id));
  EXPECT_LT(totals().bytes, 4u << 20);
}

TEST_F(command_budgets, growth_is_bounded_without_maxmemory) {
  fill(2000, "'xadd', 's', i, 'f', i");
  ask("xgroup create s g 0");
  expect_refusal("xreadgroup group g " + long_name + " streams s >", "-OOM the command would add");
}

TEST_F(command_budgets, results_and_new_names_count_against_maxmemory) {
  fill(100, "'sadd', 's', i .. ('x'):rep(5e4)");
  ask("config set maxmemory 6mb");
  for (const auto* line : {"copy s t", "sunionstore t s", "zunionstore t 1 s", "sort s alpha store t"})
    expect_refusal(line, "-OOM");
  EXPECT_EQ(ask("sunionstore s s"), integer_reply(100));
  ask("config set maxmemory 1mb");
  expect_refusal("rename s " + long_name, "-OOM");
  EXPECT_EQ(ask("rename s longer"), ok_reply);
  EXPECT_EQ(ask("del longer " + long_name), integer_reply(1));
}

TEST_F(command_budgets, repeated_work_is_refused) {
  ask("sadd s " + long_name);
  ask("set " + long_name + " 1");
  ask("xgroup create x " + long_name + " 0 mkstream");
  for (const auto& line :
       {"sinterstore t" + repeated("s", 30'000), "zinterstore t 30000" + repeated("s", 30'000),
        "keys *" + long_name.substr(30'000) + "x", "sscan s 0 match *" + long_name.substr(30'000) + "x",
        "xack x " + long_name + repeated("1", 30'000)})
    expect_refusal(line, "too much work");
}

TEST_F(command_budgets, many_small_sets_can_be_subtracted_from_a_large_one) {
  fill(2000, "'sadd', 's', i");
  ask("sadd few 1 2 other");
  const auto others = repeated("few missing", 2000);
  EXPECT_EQ(ask("sdiffstore t s" + others), integer_reply(1998));
  EXPECT_EQ(ask("zdiffstore t 4001 s" + others), integer_reply(1998));
  EXPECT_EQ(ask("sdiffstore t few s missing"), integer_reply(1));
  EXPECT_EQ(ask("zdiffstore t 3 few s missing"), integer_reply(1));
}

TEST_F(command_budgets, sizes_decide_whether_a_command_takes_long) {
  const auto lines = {"smembers s", "spop s 100000", "sunionstore t s", "lrange l 0 -1", "ltrim l 0 0",
                      "lrem l 0 x", "del l"};
  for (const int count : {10, 5000}) {
    fill(count, "'sadd', 's', i");
    fill(count, "'rpush', 'l', i");
    for (const auto* line : lines) EXPECT_EQ(takes_long({line}), count > 10) << line;
  }
  for (const auto* line : {"sadd s 100000", "lpop l", "llen l", "set k v"})
    EXPECT_FALSE(takes_long({line})) << line;
  EXPECT_TRUE(takes_long({"sadd new" + repeated("m", 5000)}));
}

TEST_F(command_budgets, data_that_the_same_batch_creates_counts_too) {
  fill(1000, "'rpush', 'old', i");
  std::vector<std::string> lines(100, "lrem new 0 x");
  EXPECT_FALSE(takes_long(lines));
  for (const auto& first :
       std::vector<std::string>{"rpush new" + repeated("m", 1000), "copy old new", "rename old new"}) {
    lines.front() = first;
    EXPECT_TRUE(takes_long(lines)) << first.substr(0, 20);
  }
}

TEST_F(command_budgets, consumers_of_a_full_store_get_fewer_entries_and_miss_none) {
  fill(4, "'setrange', i, 1e6, 'x'");
  for (const std::string key : {"s", "t"}) {
    fill(200, "'xadd', '" + key + "', i, 'f', i");
    ask("xgroup create " + key + " g 0");
  }
  ask("config set maxmemory 1mb");
  for (int round = 0; round < 20; ++round)
    ASSERT_THAT(ask("xreadgroup group g worker streams s t > >"), StartsWith("*"));
  for (const std::string key : {"s", "t"})
    EXPECT_THAT(ask("xpending " + key + " g"), StartsWith("*4\r\n:200\r\n"));
}

TEST_F(command_budgets, pending_entries_cause_evictions) {
  fill(90, "'set', i, ('x'):rep(1e4), 'ex', 1000");
  fill(300, "'xadd', 's', i, 'f', i");
  ask("xgroup create s g 0");
  ask("config set maxmemory 1mb maxmemory-policy volatile-lru");
  for (int round = 0; round < 30; ++round)
    ASSERT_THAT(ask("xreadgroup group g " + long_name.substr(0, 1000) + " count 10 streams s >"),
                StartsWith("*1"));
  EXPECT_LT(totals().bytes, (1u << 20) + 30'000);
}

TEST_F(command_budgets, too_many_arguments_leave_the_connection_open) {
  const auto line = "del" + repeated("k", 65'535);
  EXPECT_EQ(ask(line), integer_reply(0));
  expect_refusal(line + " k", "65536 arguments");
  EXPECT_THAT(ask.transact({"set a 1", line + " k"}), StartsWith("-EXECABORT"));
  EXPECT_EQ(ask("get a"), null_reply);
}

}  // namespace
}  // namespace bulwark::kv
