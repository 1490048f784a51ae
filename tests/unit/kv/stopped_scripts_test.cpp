// SPDX-License-Identifier: BSD-3-Clause
// Goal: a script that the store stops has no effect, its limits grow with its data, and earlier log entries
// keep their meaning. Method: two real engines apply one log. The hash of the store covers values, expiry
// times and revisions.
#include <random>

#include "store_fixture.hpp"

namespace bulwark::kv {
namespace {

struct stopped_scripts : store_fixture {
  void SetUp() override {
    for (const auto* line : {"config set notify-keyspace-events KEA", "set a 1 ex 100", "rpush b 1 2 3",
                             "hset c f 1", "zadd d 1 m", "xadd e 1 f v", "copy b a db 1"})
      ASSERT_THAT(ask(line), Not(StartsWith("-")));
  }

  void expect_no_effect(const std::string& script) {
    const auto summary = [this] {
      return std::array{store.leader().hash(), totals().bytes, totals().revision, totals().ending,
                        store.leader().state().messages};
    };
    const auto before = summary();
    EXPECT_THAT(ask.eval(script), HasSubstr("had no effect")) << script;
    EXPECT_EQ(summary(), before) << script;
  }
};

TEST_F(stopped_scripts, every_limit_rolls_the_script_back) {
  for (const std::string ending :
       {"while true do end", "pcall(function() while true do end end)", "return #('x'):rep(7e7)",
        "return ('x'):rep(9e6)", "redis.call('set', 'long', ('x'):rep(2e6))",
        "redis.call('set', ('x'):rep(1e5), 1)", "redis.call('setrange', 'long', 2e6, 'x')",
        "redis.call('hrandfield', 'c', -1e8)", "return redis.pcall('setrange', 'long', 2e6, 'x')",
        "string.find(('a'):rep(300), ('a?'):rep(300))", "cmsgpack.unpack(string.char(0x91):rep(300) .. 'x')"})
    expect_no_effect("redis.call('incr', 'a') redis.call('del', 'b') redis.call('publish', 'news', 1) " +
                     ending);
}

TEST_F(stopped_scripts, random_writes_are_rolled_back_while_a_snapshot_is_taken) {
  const auto calls = std::to_array<std::string>(
      {"'set', key(), 1", "'append', key(), 'x'", "'del', key()", "'rpush', key(), 1", "'lpop', key()",
       "'hset', key(), key(), 1", "'zpopmin', key()", "'xadd', key(), '*', 'f', 1", "'expire', key(), 50",
       "'persist', key()", "'rename', key(), key()", "'move', key(), db()", "'select', db()",
       "'swapdb', db(), db()", "'flushdb'", "'flushall'"});
  const auto expected = store.leader().save();
  const auto snapshot = store.leader().begin_save();
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random{seed};
    std::string script =
        "local function key() return string.char(96 + math.random(6)) end local function db() return "
        "math.random(0, 3) end ";
    for (int count = 0; count < 12; ++count) script += "redis.pcall(" + calls[random() % calls.size()] + ") ";
    expect_no_effect(script + "return (''):rep(2e9)");
  }
  std::string saved;
  for (bool has_more = true; has_more;) has_more = snapshot->next(1000, saved);
  EXPECT_EQ(saved, expected);
}

TEST_F(stopped_scripts, the_writes_before_a_mistake_or_a_handled_limit_stay) {
  EXPECT_THAT(ask.eval("redis.call('incr', 'a') redis.call('incr', 'b')"), StartsWith("-WRONGTYPE"));
  EXPECT_EQ(ask.eval("redis.call('incr', 'a') redis.pcall('setrange', 'long', 2e6, 'x')"), null_reply);
  EXPECT_EQ(ask.eval("redis.call('incr', 'a') return redis.error_reply('MY reason')"), "-MY reason\r\n");
  EXPECT_EQ(ask("get a"), bulk_reply("4"));
}

TEST_F(stopped_scripts, a_script_whose_reply_does_not_fit_into_its_transaction_is_rolled_back) {
  const auto script = [](std::size_t reply_bytes) {
    return R"(eval 'redis.call("incr", "a") return ("x"):rep(ARGV[1])' 0 )" + std::to_string(reply_bytes);
  };
  for (const std::size_t first_bytes : {5'000'000, (8 << 20) - 20}) {
    ask("set a 0");
    const auto replies = ask.transact({script(first_bytes), script(5'000'000), script(1)});
    EXPECT_THAT(replies.substr(first_bytes), HasSubstr("had no effect"));
    EXPECT_EQ(ask("get a"), bulk_reply("2"));
  }
}

TEST_F(stopped_scripts, the_other_commands_of_a_transaction_stay) {
  ask.transact({"incr a", R"(eval 'redis.call("del", "a") while true do end' 0)", "incr a"});
  EXPECT_EQ(ask("get a"), bulk_reply("3"));
}

TEST_F(stopped_scripts, a_script_cannot_go_far_beyond_maxmemory) {
  ask("config set maxmemory 1mb");
  expect_no_effect("local text = ('x'):rep(1e5) for i = 1, 100 do pcall(redis.call, 'set', i, text) end");
}

TEST_F(stopped_scripts, its_messages_cannot_fill_the_memory) {
  ask("setrange large 1000000 x");
  expect_no_effect(
      "redis.call('bitcount', 'large') local text = redis.call('get', 'large') for i = 1, 100 do "
      "redis.call('publish', 'news', text) end");
}

TEST_F(stopped_scripts, steps_memory_and_replies_grow_with_the_data) {
  for (int part = 0; part < 2; ++part)
    ask.eval("local id = ('x'):rep(200) for i = 1, 25000 do redis.call('rpush', 'jobs', id) end");
  EXPECT_EQ(ask.eval("local jobs, kept = redis.call('lrange', 'jobs', 0, -1), {} for i = 1, #jobs do kept[i] "
                     "= i .. jobs[i]:rep(7) redis.call('del', i) end return #kept"),
            integer_reply(50'000));
  EXPECT_THAT(ask("lrange jobs 0 -1"), StartsWith("-ERR the reply exceeds"));
  EXPECT_THAT(ask.eval("for i = 1, 2e7 do end"), HasSubstr("used up its"));
}

TEST_F(stopped_scripts, an_entry_from_before_finalization_keeps_its_writes_in_a_replay) {
  store.is_finalized = false;
  EXPECT_THAT(ask.eval("redis.call('incr', 'a') while true do end"), Not(HasSubstr("no effect")));
  EXPECT_EQ(store.log.back().front(), static_cast<char>(batch_version::typed));
  store.is_finalized = true;
  const auto restarted = store.make_machine();
  for (const auto& entry : store.log) restarted->apply(entry);
  EXPECT_EQ(restarted->keys().look("a")->value(), "2");
  EXPECT_EQ(restarted->save(), store.leader().save());
}

TEST_F(stopped_scripts, a_slow_script_is_awaited_longer_than_other_writes) {
  ask.lost_answers.assign(6, true);
  EXPECT_EQ(ask.eval("return redis.call('incr', 'a')"), integer_reply(2));
}

}  // namespace
}  // namespace bulwark::kv
