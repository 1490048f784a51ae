// SPDX-License-Identifier: BSD-3-Clause
// Goal: what a client sends as one pipeline is refused to its end, and connections end between pipelines.
// Method: real sockets whose client cuts its pipeline where no command is cut, as common clients do, and a
// replica that refuses or answers as it is told.
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <system_error>
#include <thread>

#include "front_rig.hpp"
#include "loopback_client.hpp"

namespace bulwark::kv {
namespace {

using consensus::outcome;
using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

const std::string no_quorum = "-CLUSTERDOWN No leader with a quorum; nothing was done\r\n";

std::string times(std::size_t count, const std::string& what) {
  std::string all;
  for (std::size_t i = 0; i < count; ++i) all += what;
  return all;
}

TEST(front_pauses, a_refused_pipeline_runs_in_none_of_its_pieces) {
  front_rig rig;
  loopback_client client{rig.port()};
  rig.replica().outcome = outcome::no_leader;
  client.send(times(2, "incr n\r\n"));
  while (rig.replica().submits == 0) std::this_thread::yield();
  rig.replica().outcome = outcome::done;
  for (int piece = 0; piece < 20; ++piece) {
    client.send(times(10, "incr n\r\n"));
    std::this_thread::sleep_for(1ms);
  }
  EXPECT_EQ(client.replies(202), times(202, no_quorum));
  EXPECT_EQ(rig.replica().submits, 1);
  EXPECT_EQ(client.ask("incr n"), ":1\r\n") << "sent behind all replies: a new pipeline";
}

TEST(front_pauses, who_asks_one_after_the_other_is_served_as_soon_as_there_is_a_leader) {
  front_rig rig;
  loopback_client client{rig.port()};
  rig.replica().outcome = outcome::no_leader;
  for (int i = 0; i < 20; ++i) EXPECT_EQ(client.ask("incr n"), no_quorum);
  EXPECT_EQ(rig.replica().submits, 20) << "each was tried";
  rig.replica().outcome = outcome::done;
  EXPECT_EQ(client.ask("incr n"), ":1\r\n");
}

TEST(front_pauses, who_never_pauses_is_not_refused_for_ever) {
  front_rig rig;
  loopback_client client{rig.port()};
  rig.replica().outcome = outcome::no_leader;
  client.send("incr n\r\n");
  while (rig.replica().submits == 0) std::this_thread::yield();
  rig.replica().outcome = outcome::done;
  const auto begun = clock::now();
  const auto sends_on = [&] {
    try {
      client.send("incr n\r\n");
      return rig.connections() > 0;
    } catch (const std::system_error&) {
      return false;
    }
  };
  while (sends_on() && clock::now() - begun < 10s) std::this_thread::sleep_for(1ms);
  EXPECT_LT(clock::now() - begun, 10s);
  loopback_client next{rig.port()};
  EXPECT_EQ(next.ask("incr n"), ":1\r\n") << "none of the others was executed";
}

TEST(front_pauses, a_node_that_stops_answers_a_whole_pipeline_and_ends_with_the_last_reply) {
  front_rig rig;
  loopback_client busy{rig.port()}, idle{rig.port()};
  EXPECT_EQ(idle.ask("ping"), "+PONG\r\n");
  busy.send(times(3, "incr n\r\n"));
  rig.drain();
  for (int piece = 0; piece < 20; ++piece) {
    busy.send(times(10, "incr m\r\n"));
    std::this_thread::sleep_for(1ms);
  }
  const auto all = busy.rest();
  EXPECT_EQ(std::count(all.begin(), all.end(), ':'), 203) << all.substr(0, 200);
  EXPECT_TRUE(all.ends_with(":200\r\n")) << all.substr(all.size() - 50);
  EXPECT_EQ(idle.rest(), "");
}

TEST(front_pauses, a_node_that_stops_parts_with_a_last_client_that_only_waits_for_its_reply) {
  front_rig rig{[](front_options& options) { options.answer_timeout = 300ms; }};
  rig.replica().answers = false;
  loopback_client client{rig.port()};
  client.send("incr n\r\n");
  client.end();
  while (rig.replica().submits == 0) std::this_thread::yield();
  rig.drain();
  EXPECT_TRUE(client.rest().starts_with('-'));
  const auto begun = clock::now();
  while (rig.connections() > 0 && clock::now() - begun < 5s) std::this_thread::sleep_for(1ms);
  EXPECT_EQ(rig.connections(), 0U);
}

TEST(front_pauses, a_node_that_stops_lets_a_transaction_end) {
  front_rig rig;
  loopback_client client{rig.port()};
  EXPECT_EQ(client.ask("watch n"), "+OK\r\n");
  rig.drain();
  std::this_thread::sleep_for(100ms);
  EXPECT_EQ(client.ask("multi"), "+OK\r\n");
  EXPECT_EQ(client.ask("incr n"), "+QUEUED\r\n");
  EXPECT_EQ(client.ask("exec"), "*1\r\n:1\r\n");
  EXPECT_EQ(client.rest(), "");
}

TEST(front_pauses, of_a_client_that_never_pauses_do_not_keep_a_node_from_stopping) {
  front_rig rig;
  loopback_client client{rig.port()};
  EXPECT_EQ(client.ask("multi"), "+OK\r\n");
  rig.drain();
  const auto begun = clock::now();
  EXPECT_EQ(client.rest(), "");
  EXPECT_LT(clock::now() - begun, 5s);
}

}  // namespace
}  // namespace bulwark::kv
