// SPDX-License-Identifier: BSD-3-Clause
// Goal: collections and databases keep the guarantees of the store: snapshots, limits, expiry, eviction,
// retries and upgrades. Method: two replicas on one log, whose answers and states must be equal.
#include <malloc.h>
#include <set>

#include "src/rdb/format.hpp"
#include "store_fixture.hpp"
#include "typed_commands.hpp"

namespace bulwark::kv {
namespace {

struct collections : store_fixture {
  void add_numbers(const std::string& line, int from, int to, int times = 1) {
    auto words = words_of(line);
    for (; from < to; ++from) words.insert(words.end(), times, std::to_string(from));
    ask.say(words);
  }

  void run_random(typed_commands& commands, int count) {
    for (; count > 0; --count) {
      ask("multi");
      ask.say(commands.one_in(100) ? commands.bulk_load() : commands.next());
      ask("exec");
    }
  }
};

TEST_F(collections, a_snapshot_shows_its_first_moment_while_everything_changes) {
  typed_commands commands{1};
  for (int round = 0; round < 5; ++round) {
    run_random(commands, 600);
    const auto expected = *store.leader().save();
    const auto cursor = store.leader().begin_save();
    std::string saved;
    for (int piece = 0; cursor->next(300, saved); ++piece) {
      run_random(commands, 2);
      if (piece == 20 * round) ask(round % 2 == 0 ? "swapdb 0 1" : "flushall");
    }
    EXPECT_TRUE(saved == expected);
    EXPECT_FALSE(store.make_machine()->restore(saved.substr(0, saved.size() / 2)));
    store.restore_follower();
  }
}

TEST_F(collections, a_large_list_is_not_copied_for_a_snapshot_and_is_freed_in_pieces) {
  const auto allocated = [] { return ::mallinfo2().hblkhd + ::mallinfo2().uordblks; };
  for (int megabytes = 0; megabytes < 30; ++megabytes)
    ask.eval("for i = 1, 100 do redis.call('rpush', 'large', ('x'):rep(10000)) end");
  const auto before = allocated();
  auto cursor = store.leader().begin_save();
  std::string piece;
  EXPECT_TRUE(cursor->next(10, piece));
  for (const auto* line : {"lpush large a", "lset large 1500 b", "expire large 1", "rename large renamed"})
    ask(line);
  EXPECT_TRUE(cursor->next(1000, piece));
  EXPECT_LT(allocated(), before + (1u << 20));
  cursor.reset();
  int ticks = 0;
  for (store.pass(2000); store.is_tick_due(); store.pass(200)) {
    store.tick();
    ASSERT_LT(++ticks, 10);
  }
  EXPECT_GT(ticks, 2);
  EXPECT_EQ(totals().bytes, 0u);
}

TEST_F(collections, a_pop_removes_nothing_that_does_not_fit_into_the_reply) {
  add_numbers("rpush list", 0, 1000);
  add_numbers("sadd set", 0, 1000);
  add_numbers("zadd zset", 0, 1000, 2);
  store.limits.batches.reply_bytes_max = 6000;
  const auto before = store.leader().hash();
  for (const auto* line : {"lpop list 999", "blmpop 0 1 list right count 999", "spop set 999",
                           "zpopmax zset 999", "srandmember set -999999999999"})
    EXPECT_THAT(ask(line), StartsWith("-ERR the reply exceeds")) << line;
  EXPECT_EQ(store.leader().hash(), before);
  EXPECT_THAT(ask.transact({"lpop list 500", "lpop list 500", "llen list"}),
              testing::EndsWith("nothing was done\r\n:500\r\n"));
}

TEST_F(collections, a_backlog_that_exceeds_a_reply_is_delivered_in_parts) {
  ask("xgroup create events group 0 mkstream");
  for (int count = 0; count < 20; ++count) ask.say({"xadd", "events", "*", "f", std::string(1000, 'v')});
  store.limits.batches.reply_bytes_max = 5500;
  for (int delivered = 5; delivered <= 20; delivered += 5) {
    EXPECT_EQ(strings_in(ask("xreadgroup group group ann streams events >")).size(), 1u + 3 * 5);
    EXPECT_THAT(ask("xpending events group"), StartsWith("*4\r\n" + integer_reply(delivered)));
  }
}

TEST_F(collections, a_scan_returns_each_member_once_across_restores_and_growth) {
  for (const auto& [add, scan, times] :
       {std::tuple{"sadd key", "sscan", 1}, {"hset key", "hscan", 2}, {"zadd key", "zscan", 2}}) {
    ask("del key");
    add_numbers(add, 0, 2000, times);
    std::multiset<std::string> seen;
    std::string cursor = "0";
    int added = 2000;
    do {
      const auto page = strings_in(ask.say({scan, "key", cursor, "count", "300"}));
      cursor = page.at(0);
      seen.insert(page.begin() + 1, page.end());
      add_numbers(add, added, added + 100, times);
      added += 100;
      store.restore_follower();
      store.fail_over();
    } while (cursor != "0");
    EXPECT_GT(added, 2500);
    for (int member = 0; member < 2000; ++member)
      ASSERT_EQ(seen.count(std::to_string(member)), std::size_t(times));
  }
}

TEST_F(collections, a_restored_replica_pops_the_same_random_members) {
  add_numbers("sadd set", 0, 3000);
  store.restore_follower();
  std::set<std::string> popped;
  for (int round = 0; round < 100; ++round)
    for (const auto& member : strings_in(ask("spop set 30"))) popped.insert(member);
  EXPECT_EQ(popped.size(), 3000u);
  EXPECT_EQ(totals().keys, 0u);
}

TEST_F(collections, expiry_and_eviction_cover_all_databases) {
  ask.transact({"select 3", "hset short f v", "pexpire short 10"});
  store.pass(100);
  ASSERT_TRUE(store.is_tick_due());
  store.tick();
  EXPECT_EQ(totals().keys, 0u);
  ask("config set maxmemory 20000 maxmemory-policy allkeys-lru");
  for (int key = 0; key < 300; ++key) {
    ask("select " + std::to_string(key / 100));
    ASSERT_EQ(ask.say({"rpush", std::to_string(key), std::string(500, 'v')}), integer_reply(1));
  }
  EXPECT_LT(totals().bytes, 20'100u);
}

TEST_F(collections, a_watch_stays_with_its_database) {
  store_client other{store};
  for (const auto* change : {"incr key", "swapdb 0 1", "flushdb"}) {
    for (const auto* line : {"select 0", "set key 1", "watch key", "select 1", "set key 1"}) ask(line);
    other(change);
    EXPECT_EQ(ask.transact({}), "*-1\r\n") << change;
  }
  for (const auto* line : {"watch key", "select 0", "incr key"}) ask(line);
  EXPECT_EQ(ask.transact({}), "*0\r\n");
}

TEST_F(collections, a_write_whose_answer_is_lost_is_resent_and_runs_once) {
  ask.lost_answers = {true, true};
  EXPECT_EQ(ask.send(multibulk("rpush list a") + multibulk("rpush list b")), ":1\r\n:2\r\n");
  ask.lost_answers = {true, false, true};
  ask("rpush list c");
  ask.connection().paused();
  EXPECT_THAT(ask("llen list"), testing::AllOf(StartsWith("-TIMEOUT"), testing::EndsWith(":3\r\n")));
}

TEST(answer_cache, does_not_mistake_a_forgotten_batch_for_a_new_one) {
  answer_cache cache;
  cache.put({1, 5}, "first", 10, 0);
  EXPECT_EQ(cache.find({1, 5, 9, true}), "first");
  EXPECT_EQ(cache.find({1, 4}), forgotten_answer);
  cache.put({2, 1}, "second", 11, answer_cache::retention_ms);
  EXPECT_EQ(cache.find({1, 5, 9, true}), forgotten_answer);
  EXPECT_EQ(cache.find({1, 6, 10, true}), std::nullopt);
  cache.clear();
  EXPECT_EQ(cache.find({2, 1, 10, true}), forgotten_answer);
  EXPECT_EQ(cache.find({2, 2, 11, true}), std::nullopt);
}

TEST_F(collections, nothing_new_takes_effect_while_an_earlier_release_is_a_member) {
  store.rules = store_rules::third;
  store.obstacle_to_types = "n3 runs an older program";
  ask("set key 1 ex 100");
  const auto before = store.leader().hash();
  for (const auto* line :
       {"hset hash f v", "session s 1 lpush list a", "move key 1", "config set notify-keyspace-events KEA"})
    EXPECT_THAT(ask(line), HasSubstr("upgrade of all nodes")) << line;
  EXPECT_THAT(ask.transact({"incr key", "sadd set a"}), HasSubstr("n3 runs"));
  EXPECT_THAT(ask.eval("return redis.call('hlen', 'hash')"), HasSubstr("Unknown Redis command"));
  EXPECT_THAT(ask.eval("return redis.call('select', 1)"), HasSubstr("out of range"));
  EXPECT_THAT(ask("copy key key db 1"), HasSubstr("out of range"));
  EXPECT_EQ(ask("acl setuser old -hset|any +xgroup|any|thing"), ok_reply);
  EXPECT_EQ(store.leader().hash(), before);
  store.rules = store_rules::fourth;
  store.obstacle_to_types.clear();
  ask.eval("return redis.call('incr', 'key')");
  EXPECT_EQ(store.leader().save()->front(), 3) << "a rollback is still possible";
  ask.eval("return redis.call('hset', 'hash', 'f', 'v')");
  EXPECT_EQ(store.leader().save()->front(), 4);
}

TEST_F(collections, permissions_cover_keys_wherever_they_stand) {
  ask("acl setuser default resetkeys ~own %R~shared");
  for (const auto* line :
       {"zunionstore own 2 own secret", "lmpop 2 own shared left", "blmove own shared left left 0",
        "sort own by store store shared", "xreadgroup group streams own streams secret >"})
    EXPECT_THAT(ask(line), StartsWith("-NOPERM")) << line;
  EXPECT_THAT(ask("sort own get secret*"), HasSubstr("denied"));
  EXPECT_EQ(ask("sunionstore own shared"), integer_reply(0));
}

TEST_F(collections, a_damaged_payload_gives_an_error_or_a_usable_value) {
  typed_commands commands{2};
  std::mt19937 random{2};
  int rejected = 0;
  for (int round = 0; round < 1500; ++round) {
    run_random(commands, 3);
    const auto key = commands.expand("H|L|S|Z|X|X|X");
    for (auto payload : strings_in(ask.say({"dump", key}))) {
      payload.resize(payload.size() - 8);
      payload[random() % payload.size()] = static_cast<char>(random());
      wire_writer{payload}.put(rdb::checksum(payload));
      rejected += ask.say({"restore", key, "0", payload, "replace"}) == ok_reply ? 0 : 1;
    }
  }
  EXPECT_GT(rejected, 50);
  store.restore_follower();
}

}  // namespace
}  // namespace bulwark::kv
