// SPDX-License-Identifier: BSD-3-Clause
// Goal: the store and the links have as much capacity after many sessions, transactions, keys and packets as
// before.
// Method: the same commands are repeated, each time by another client. After each round, all reservations
// must be released, and the state must have its original size.
#include <gtest/gtest.h>

#include <deque>

#include "bulwark/actors/core/random.hpp"
#include "conversation_rig.hpp"
#include "links/link_credit.hpp"

namespace bulwark::kv {
namespace {

TEST(long_conversation, transactions_give_back_what_they_hold) {
  talk_rig rig;
  rig.server.bytes_max = 4000;
  const auto execute = [&](std::string_view text) {
    rig.it.received(text);
    return rig.talk_on();
  };
  const std::string long_word(1000, 'x');
  for (int i = 0; i < 20'000; ++i) {
    ASSERT_EQ(execute("WATCH a b a\r\n"), "+OK\r\n") << i;
    if (i % 3 == 0) execute("SET a " + std::to_string(i) + "\r\n");
    ASSERT_EQ(execute("MULTI\r\n"), "+OK\r\n") << i;
    ASSERT_EQ(execute("SET b " + long_word + "\r\n"), "+QUEUED\r\n") << i;
    if (i % 5 == 0) execute("NONSENSE\r\n");
    execute(i % 7 == 0 ? "DISCARD\r\n" : "EXEC\r\n");
    ASSERT_EQ(rig.server.taken, 0U) << "after transaction " << i;
  }
}

TEST(long_machine, keys_and_sessions_that_are_gone_take_no_room) {
  talk_rig rig;
  const auto execute = [&](const std::string& text) {
    rig.it.received(text);
    return rig.talk_on();
  };
  execute("SET stays 1\r\n");
  const auto bytes_at_first = rig.keys.keys().bytes();
  random_stream random{4};
  for (int round = 0; round < 300; ++round) {
    std::string pipeline;
    for (int i = 0; i < 200; ++i)
      pipeline += "SET k" + std::to_string(round % 3) + "-" + std::to_string(i) + " " +
                  std::string(random.below(50), 'v') + "\r\n";
    for (int i = 0; i < 200; ++i)
      pipeline += "DEL k" + std::to_string(round % 3) + "-" + std::to_string(i) + "\r\n";
    const auto client = "c" + std::to_string(round);
    for (int number = 1; number <= 5; ++number)
      pipeline += "SESSION " + client + " " + std::to_string(number) + " INCR counted\r\n";
    pipeline += "DEL counted\r\n";
    execute(pipeline);
    ASSERT_EQ(rig.keys.keys().bytes(), bytes_at_first) << "round " << round;
    ASSERT_EQ(rig.keys.keys().size(), 1U) << "round " << round;
    ASSERT_EQ(execute("GET stays\r\n"), "$1\r\n1\r\n") << "round " << round;
  }
  EXPECT_EQ(rig.keys.sessions().size(), 300U);
}

TEST(long_link, credit_never_runs_out_while_the_other_side_takes_everything) {
  for (std::uint64_t seed = 1; seed <= 10; ++seed) {
    random_stream random{seed};
    const credit_window window{64, 10'000};
    outgoing_credit out{window};
    incoming_credit in{window};
    std::deque<std::size_t> in_flight;
    const auto settle = [&] {
      const auto settled = in.take();
      out.give_back(settled.messages, settled.bytes);
      return settled.messages;
    };
    for (int packet = 0; packet < 200'000; ++packet) {
      const auto size = random.below(random.below(50) == 0 ? 20'000 : 500);
      while (!out.take(size)) {
        if (in_flight.empty()) {
          // Credit that is too small to be returned immediately goes with the next heartbeat.
          ASSERT_GT(settle(), 0U) << "seed " << seed << ": no credit for packet " << packet;
          continue;
        }
        in.came(in_flight.front());
        in_flight.pop_front();
        if (in.many()) settle();
      }
      in_flight.push_back(size);
    }
  }
}

}  // namespace
}  // namespace bulwark::kv
