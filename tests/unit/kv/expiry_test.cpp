// SPDX-License-Identifier: BSD-3-Clause
// Goal: every command sees a key up to its last millisecond, and never after it.
// Method: clients use two replicas whose clocks the test controls. Random commands are compared with a model.
#include <map>
#include <random>

#include "store_fixture.hpp"

namespace bulwark::kv {
namespace {

struct expiry : store_fixture {
  /// Changes the leader between two entries of the same instant, so that no log time is lost.
  void hand_over() {
    store.tick();
    store.fail_over();
    store.tick();
  }
};

TEST_F(expiry, every_way_of_looking_sees_a_key_to_its_last_millisecond_and_no_longer) {
  for (const auto* line : {"get k",
                           "mget k",
                           "exists k",
                           "strlen k",
                           "type k",
                           "pttl k",
                           "pexpiretime k",
                           "revision k",
                           "dbsize",
                           "keys *",
                           "scan 0",
                           "randomkey",
                           "getrange k 0 -1",
                           "getbit k 1",
                           "lcs k k",
                           "memory usage k",
                           "object encoding k",
                           "stale 1000 get k",
                           "eval_ro 'return redis.call(\"get\", \"k\")' 0",
                           "eval 'return redis.call(\"keys\", \"*\")' 0",
                           "getdel k",
                           "del k",
                           "append k x",
                           "setnx k x",
                           "rename k l",
                           "copy k l",
                           "persist k",
                           "expire k 5",
                           "cas k v w",
                           "incr k",
                           "setrange k 0 ''"}) {
    const auto seen_after = [&](int ms) {
      ask("flushall");
      if (ms > 0) ask("set k v px 100");
      store.pass(ms);
      return ask(line);
    };
    const auto without_key = seen_after(0);
    EXPECT_NE(seen_after(100), without_key) << line;
    EXPECT_EQ(seen_after(101), without_key) << line;
  }
}

TEST_F(expiry, reads_agree_with_a_model_through_idle_times_ticks_and_changes_of_the_leader) {
  std::mt19937 random{1};
  std::map<std::string, std::int64_t> expiry_times;
  int found = 0, missed = 0;
  for (int step = 0; step < 20'000; ++step) {
    const auto key = "k" + std::to_string(random() % 12);
    const auto ttl_ms = 1 + static_cast<std::int64_t>(random() % 60);
    std::erase_if(expiry_times, [&](const auto& entry) { return entry.second < store.now.wall; });
    const bool exists = expiry_times.contains(key);
    switch (random() % 10) {
      case 0:
      case 1:
        ask("set " + key + " v px " + std::to_string(ttl_ms));
        expiry_times[key] = store.now.wall + ttl_ms;
        break;
      case 2:
        ASSERT_EQ(ask("pexpire " + key + " " + std::to_string(ttl_ms)), integer_reply(exists)) << step;
        if (exists) expiry_times[key] = store.now.wall + ttl_ms;
        break;
      case 3: store.pass(ttl_ms / 4); break;
      case 4:
        if (ttl_ms < 6) {
          hand_over();
        } else if (store.is_tick_due()) {
          store.tick();
        }
        break;
      case 5: ASSERT_EQ(ask("dbsize"), integer_reply(std::ssize(expiry_times))) << step; break;
      default:
        ASSERT_EQ(ask("pttl " + key), integer_reply(exists ? expiry_times[key] - store.now.wall : -2))
            << step;
        ++(exists ? found : missed);
    }
  }
  EXPECT_GT(std::min(found, missed), 1000);
}

TEST_F(expiry, only_the_first_read_of_an_overdue_key_needs_the_log) {
  ask("set k v px 100");
  ask("set other v px 500");
  const auto entries = store.log.size();
  store.pass(100);
  EXPECT_EQ(ask("get k"), bulk_reply("v"));
  store.pass(1);
  EXPECT_EQ(ask("get other"), bulk_reply("v"));
  EXPECT_EQ(store.log.size(), entries);
  EXPECT_EQ(ask("stale 1000 get k"), "*2\r\n:0\r\n$-1\r\n");
  EXPECT_EQ(ask("get k"), null_reply);
  EXPECT_EQ(store.log.size(), entries + 1);
}

TEST_F(expiry, a_key_that_was_seen_gone_stays_gone_under_a_leader_whose_day_is_behind) {
  ask("set k v px 100");
  store.pass(101);
  EXPECT_EQ(ask("get k"), null_reply);
  store.restore_follower();
  store.fail_over();
  store.now.wall -= 60'000;
  EXPECT_EQ(ask("get k"), null_reply);
  EXPECT_EQ(ask("setnx k w"), integer_reply(1));
}

TEST_F(expiry, a_jump_of_the_time_of_day_neither_ends_a_key_nor_prolongs_it) {
  for (const std::int64_t jump : {3'600'000, -7'200'000}) {
    ask("set k v px 100");
    store.now.wall += jump;
    store.pass(100);
    store.tick();
    EXPECT_EQ(ask("pttl k"), integer_reply(0));
    store.pass(1);
    EXPECT_EQ(ask("get k"), null_reply);
  }
}

TEST_F(expiry, a_time_of_day_is_read_back_as_it_was_given) {
  const auto end = store.now.wall + 5000;
  ask("set k v pxat " + std::to_string(end));
  store.pass(4990);
  hand_over();
  EXPECT_EQ(ask("pexpiretime k"), integer_reply(end));
  store.pass(11);
  EXPECT_EQ(ask("get k"), null_reply);
}

TEST_F(expiry, a_leader_that_takes_over_after_silence_ends_a_key_a_little_late_and_never_early) {
  hand_over();
  ask("set k v px 50000");
  store.pass(50'000);
  store.fail_over();
  store.tick();
  EXPECT_EQ(ask("get k"), bulk_reply("v"));
  store.pass(150);
  EXPECT_EQ(ask("get k"), null_reply);
}

TEST_F(expiry, the_end_of_a_watched_key_is_a_change_unless_it_came_before_the_watch) {
  for (const auto& [before, after, runs] : {std::tuple{0, 100, true}, {0, 101, false}, {101, 5, true}}) {
    ask("set k v px 100");
    store.pass(before);
    ask("watch k");
    store.pass(after);
    EXPECT_EQ(ask.transact({"set other v"}), runs ? "*1\r\n+OK\r\n" : "*-1\r\n") << before << ' ' << after;
  }
}

TEST_F(expiry, a_repeated_command_of_a_session_does_not_restart_the_time) {
  EXPECT_EQ(ask("session s 1 set lock me nx px 100"), ok_reply);
  store.pass(60);
  EXPECT_EQ(ask("session s 1 set lock me nx px 100"), ok_reply);
  EXPECT_EQ(ask("pttl lock"), integer_reply(40));
  store.pass(41);
  EXPECT_EQ(ask("session s 1 set lock me nx px 100"), ok_reply);
  EXPECT_EQ(ask("get lock"), null_reply);
}

TEST_F(expiry, a_tick_is_due_only_once_a_key_has_ended) {
  ask("set stays v");
  ask("set k v px 100");
  store.pass(100);
  EXPECT_FALSE(store.is_tick_due());
  store.pass(1);
  ASSERT_TRUE(store.is_tick_due());
  store.tick();
  EXPECT_EQ(totals().keys, 1u);
  EXPECT_EQ(totals().tick_due, instant::max());
}

TEST_F(expiry, keys_that_end_at_once_are_hidden_at_once_and_erased_in_bounded_steps) {
  ask("set stays v");
  ASSERT_EQ(ask.eval("for i = 1, 30000 do redis.call('set', i, 'v', 'px', 100) end"), null_reply);
  store.pass(101);
  EXPECT_EQ(ask("dbsize"), integer_reply(1));
  EXPECT_EQ(ask("keys *"), multibulk("stays"));
  EXPECT_EQ(ask("randomkey"), bulk_reply("stays"));
  EXPECT_EQ(ask("incr 9999"), integer_reply(1));
  EXPECT_EQ(ask("ttl 9999"), integer_reply(-1));
  EXPECT_GT(totals().keys, 29'900u);
  store.restore_follower();
  while (store.is_tick_due()) {
    const auto before = totals().keys;
    store.tick();
    ASSERT_THAT(before - totals().keys, testing::AllOf(testing::Gt(0u), testing::Lt(4200u)));
  }
  EXPECT_EQ(totals().keys, 2u);
  EXPECT_EQ(totals().expired, 30'000u);
}

TEST_F(expiry, writing_alone_erases_what_it_leaves_behind) {
  for (int i = 0; i < 1000; ++i) {
    ask("set k" + std::to_string(i) + " v px 10");
    store.pass(1);
  }
  EXPECT_LE(totals().keys, 11u);
}

}  // namespace
}  // namespace bulwark::kv
