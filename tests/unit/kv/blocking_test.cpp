// SPDX-License-Identifier: BSD-3-Clause
// Goal: blocking commands lose no element and no wake-up, serve clients in order, and write nothing while
// idle. Method: several connections to two replicas. send("") lets a connection continue.
#include "store_fixture.hpp"

namespace bulwark::kv {
namespace {

struct blocking : store_fixture {
  static std::string popped(const std::string& element) { return multibulk_of({"queue", element}); }

  store_client first{store, {.id = 1}}, second{store, {.id = 2}};
};

TEST_F(blocking, an_idle_client_writes_nothing_and_holds_up_only_its_own_pipeline) {
  ask("xgroup create events group $ mkstream");
  const auto entries = store.log.size();
  for (const auto* line :
       {"blpop queue 1.5", "blmove queue other left left 1.5", "bzmpop 1.5 1 queue min",
        "xread block 1500 streams events $", "xreadgroup group group ann block 1500 streams events >"}) {
    EXPECT_EQ(first.send(multibulk(line) + multibulk("ping")), "") << line;
    EXPECT_EQ(first.connection().take_blocking_timeout(), std::chrono::milliseconds{1500});
    EXPECT_THAT(ask("info clients"), HasSubstr("blocked_clients:1"));
    first.connection().blocking_timed_out();
    EXPECT_EQ(first.send(""), "*-1\r\n+PONG\r\n");
  }
  EXPECT_EQ(store.log.size(), entries);
  EXPECT_EQ(store.blocked.count(), 0u);
}

TEST_F(blocking, clients_of_one_node_are_served_in_order) {
  first("blpop queue 0");
  second("blpop other queue 0");
  ask("rpush queue a b");
  EXPECT_EQ(second.send(""), "");
  EXPECT_EQ(first.send(""), popped("a"));
  EXPECT_EQ(second.send(""), popped("b"));
}

TEST_F(blocking, a_woken_client_that_leaves_pops_nothing_and_wakes_the_next) {
  for (const auto leave :
       {&conversation::input_ended, &conversation::blocking_timed_out, &conversation::drain}) {
    store_client leaving{store, {.id = 3}};
    leaving("blpop queue 0");
    second("blpop queue 0");
    ask("rpush queue a");
    (leaving.connection().*leave)();
    leaving.send("");
    EXPECT_EQ(second.send(""), popped("a"));
  }
}

TEST_F(blocking, every_way_to_create_the_key_wakes_the_client) {
  for (const auto* line : {"rename source queue", "copy source queue", "lmove source queue left left",
                           "sort source alpha store queue", "swapdb 0 1",
                           R"(eval 'redis.call("select", 1) redis.call("move", "queue", 0)' 0)"}) {
    ask.transact({"flushall", "rpush source a", "select 1", "rpush queue a", "select 0"});
    EXPECT_EQ(first("blpop queue 0"), "");
    ask(line);
    EXPECT_EQ(first.send(""), popped("a")) << line;
  }
}

TEST_F(blocking, installing_a_snapshot_wakes_the_client) {
  store_rig ahead;
  store_client{ahead}("rpush queue a");
  first("blpop queue 0");
  ASSERT_TRUE(store.leader().restore(*ahead.leader().save()));
  store.restore_follower();
  EXPECT_EQ(first.send(""), popped("a"));
}

TEST_F(blocking, a_pop_survives_lost_answers_and_leader_changes) {
  const std::string large(500'000, 'a');
  for (unsigned applied = 0; applied < 16; ++applied) {
    first("blpop queue 0");
    ask.say({"rpush", "queue", large, "b"});
    for (unsigned bit = 1; bit < 16; bit *= 2) first.lost_answers.push_back((applied & bit) != 0);
    EXPECT_TRUE(first.send("") == popped(large));
    EXPECT_EQ(ask("lpop queue 5"), multibulk("b"));
  }
}

TEST_F(blocking, a_timeout_during_a_pop_does_not_lose_the_element) {
  first("blpop queue 1");
  ask("rpush queue a");
  auto& connection = first.connection();
  ASSERT_EQ(connection.advance(), conversation::need::submit);
  connection.answered(consensus::outcome::done, store.leader().query(connection.take_submit().payload));
  ASSERT_EQ(connection.advance(), conversation::need::submit);
  store.write(connection.take_submit().payload);
  connection.blocking_timed_out();
  connection.answered(consensus::outcome::unknown, {});
  EXPECT_EQ(first.send(""), popped("a"));
}

TEST_F(blocking, a_session_returns_the_same_element_to_another_connection) {
  const std::string large(500'000, 'a');
  EXPECT_EQ(first("session worker 1 blpop queue 0"), "");
  ask.say({"rpush", "queue", large});
  EXPECT_TRUE(first.send("") == popped(large));
  EXPECT_TRUE(second("session worker 1 blpop queue 0") == popped(large));
}

TEST_F(blocking, an_abandoned_connection_cannot_pop_after_its_session_has_timed_out) {
  first("session worker 1 blpop queue 0");
  second("session worker 1 blpop queue 1");
  second.connection().blocking_timed_out();
  EXPECT_EQ(second.send(""), "*-1\r\n");
  ask("rpush queue a");
  EXPECT_EQ(first.send(""), "*-1\r\n");
  EXPECT_EQ(ask("llen queue"), integer_reply(1));
}

TEST_F(blocking, all_readers_of_a_stream_get_what_was_added_since_they_began) {
  ask("xadd events 1 f old");
  for (auto* reader : {&first, &second}) (*reader)("xread block 0 streams events $");
  ask("xadd events 2 f new");
  for (auto* reader : {&second, &first})
    EXPECT_EQ(strings_in(reader->send("")), words_of("events 2-0 f new"));
}

TEST_F(blocking, a_client_that_has_lost_its_permission_pops_nothing) {
  ask("acl setuser worker on nopass ~queue +@list");
  first("auth worker any");
  first("blpop queue 0");
  ask("acl setuser worker -@blocking");
  ask("rpush queue a");
  EXPECT_THAT(first.send(""), StartsWith("-NOPERM"));
}

TEST_F(blocking, a_node_without_a_majority_disconnects_the_client) {
  first("blpop queue 0");
  for (int checks = 0; checks < 11; ++checks) first.connection().leader_known({});
  EXPECT_TRUE(first.is_closed());
}

}  // namespace
}  // namespace bulwark::kv
