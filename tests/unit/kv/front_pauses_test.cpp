// SPDX-License-Identifier: BSD-3-Clause
// Goal: once a command is rejected, so is the rest of its pipeline, and connections are closed between
// pipelines.
// Method: a client on a real socket splits its pipeline between commands, as common clients do. A fake
// replica rejects or answers as the test specifies.
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <future>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "front_rig.hpp"
#include "loopback_client.hpp"

namespace bulwark::kv {
namespace {

using consensus::outcome;
using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

const std::string no_quorum = "-CLUSTERDOWN No leader with a quorum; nothing was done\r\n";

constexpr auto pause_of_idle_client = 300ms;

std::string times(std::size_t count, const std::string& text) {
  std::string repeated;
  for (std::size_t i = 0; i < count; ++i) repeated += text;
  return repeated;
}

bool loses_all_connections(const front_rig& rig) {
  const auto begun = clock::now();
  while (rig.connections() > 0 && clock::now() - begun < 5s) std::this_thread::sleep_for(1ms);
  return rig.connections() == 0;
}

/// A client that tries to send without a pause, and detects when a busy machine has forced one.
class steady_client : public loopback_client {
 public:
  using loopback_client::loopback_client;

  /// Returns false if the connection is closed.
  bool send_piece(const std::string& piece) {
    const auto now = clock::now();
    const auto before = std::exchange(last_, now).value_or(now);
    const bool is_sent = send_some(piece) == piece.size();
    has_paused_ = has_paused_ || clock::now() - before >= pause_after_pipeline;
    std::this_thread::sleep_for(1ms);
    return is_sent;
  }

  [[nodiscard]] bool has_paused() const { return has_paused_; }

 private:
  static constexpr auto pause_after_pipeline = 50ms;

  std::optional<clock::time_point> last_;
  bool has_paused_ = false;
};

/// Repeats `send` until it runs without a pause, and then calls `check`. A run with a pause proves nothing.
template <class Send, class Check>
void without_a_pause(Send send, Check check) {
  for (const auto deadline = clock::now() + 60s; clock::now() < deadline;) {
    front_rig rig;
    steady_client client{rig.port()};
    ASSERT_EQ(client.ask("ping"), "+PONG\r\n");
    send(rig, client);
    if (!client.has_paused()) return check(rig, client);
  }
  FAIL() << "this machine is too busy to send without a pause";
}

TEST(front_pauses, a_refused_pipeline_runs_in_none_of_its_pieces) {
  without_a_pause(
      [](front_rig& rig, steady_client& client) {
        rig.replica().lacks_leader_once = true;
        for (int piece = 0; piece < 20; ++piece) client.send_piece(times(10, "incr n\r\n"));
      },
      [](front_rig& rig, steady_client& client) {
        EXPECT_EQ(client.replies(200), times(200, no_quorum));
        EXPECT_EQ(rig.replica().submits, 1);
        EXPECT_EQ(client.ask("incr n"), ":1\r\n") << "sent behind all replies: a new pipeline";
      });
}

TEST(front_pauses, are_not_cut_short_by_the_coarse_clock_of_the_kernel) {
  front_rig rig;
  loopback_client client{rig.port()};
  rig.replica().outcome = outcome::no_leader;
  for (int i = 0; i < 200; ++i) {
    std::this_thread::sleep_for(i * 20us);  // to meet every phase of its ticks
    const auto begun = clock::now();
    ASSERT_EQ(client.ask("incr n"), no_quorum);
    ASSERT_GE(clock::now() - begun, 5ms);
  }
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
  without_a_pause(
      [](front_rig& rig, steady_client& client) {
        rig.replica().lacks_leader_once = true;
        const auto deadline = clock::now() + 10s;
        while (client.send_piece(times(2, "incr n\r\n")) && !client.has_paused() && !client.has_input())
          ASSERT_LT(clock::now(), deadline);
      },
      [](front_rig& rig, steady_client& client) {
        EXPECT_TRUE(client.rest().ends_with(no_quorum));
        client.end();
        EXPECT_TRUE(loses_all_connections(rig));
        loopback_client next{rig.port()};
        EXPECT_EQ(next.ask("incr n"), ":1\r\n") << "none of the others was executed";
      });
}

TEST(front_pauses, a_node_that_stops_answers_a_whole_pipeline_and_ends_with_the_last_reply) {
  without_a_pause(
      [](front_rig& rig, steady_client& client) {
        client.send_piece(times(3, "incr n\r\n"));
        rig.drain();
        for (int piece = 0; piece < 20; ++piece) client.send_piece(times(10, "incr m\r\n"));
      },
      [](front_rig&, steady_client& client) {
        const auto output = client.rest();
        EXPECT_EQ(std::count(output.begin(), output.end(), ':'), 203) << output;
        EXPECT_TRUE(output.ends_with(":200\r\n")) << output;
      });
}

TEST(front_pauses, a_node_that_stops_parts_with_an_idle_client_without_a_word) {
  front_rig rig;
  loopback_client idle{rig.port()};
  EXPECT_EQ(idle.ask("ping"), "+PONG\r\n");
  rig.drain();
  EXPECT_EQ(idle.rest(), "");
}

TEST(front_pauses, a_node_that_stops_waits_for_a_client_that_is_between_two_commands) {
  for (const auto deadline = clock::now() + 60s; clock::now() < deadline;) {
    front_rig rig;
    loopback_client client{rig.port()};
    const auto begun = clock::now();
    ASSERT_EQ(client.ask("incr n"), ":1\r\n");
    rig.drain();
    std::this_thread::sleep_for(100ms);
    client.send("incr n\r\n");
    if (clock::now() - begun >= pause_of_idle_client) continue;
    EXPECT_EQ(client.rest(), ":2\r\n");
    return;
  }
  FAIL() << "this machine is too busy for a short pause";
}

/// Answers the connections in the backlog of a listening socket, as the next process would, and closes it.
std::vector<int> answer_waiting(int listening) {
  std::vector<int> accepted;
  for (int descriptor = 0; (descriptor = ::accept(listening, nullptr, nullptr)) >= 0;
       accepted.push_back(descriptor))
    EXPECT_EQ(::write(descriptor, "+PONG\r\n", 7), 7);
  ::close(listening);
  return accepted;
}

TEST(front_pauses, who_connects_while_the_port_is_handed_over_is_served_by_one_of_the_two) {
  for (int round = 0; round < 20; ++round) {
    std::promise<int> kept;
    front_rig rig{[&](front_options& options) {
      options.hand_port_over = [&](const std::vector<int>& sockets) { kept.set_value(::dup(sockets.at(0))); };
    }};
    std::vector<loopback_client> clients;
    while (clients.size() < 50) clients.emplace_back(rig.port()).send("ping\r\n");
    rig.drain();
    const auto accepted = answer_waiting(kept.get_future().get());
    for (auto& client : clients) EXPECT_EQ(client.reply(), "+PONG\r\n");
    for (const int descriptor : accepted) ::close(descriptor);
  }
}

TEST(front_pauses, who_has_connected_before_the_port_closes_is_served) {
  for (int round = 0; round < 20; ++round) {
    front_rig rig;
    std::vector<loopback_client> clients;
    while (clients.size() < 50) clients.emplace_back(rig.port()).send("ping\r\n");
    rig.drain();
    for (auto& client : clients) ASSERT_EQ(client.reply(), "+PONG\r\n");
  }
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
  EXPECT_TRUE(loses_all_connections(rig));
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
