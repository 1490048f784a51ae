// SPDX-License-Identifier: BSD-3-Clause
// Goal: once a command of a pipeline is rejected, no later command of it is executed, however its bytes are
// split, so that a client can safely resend the rest. A connection is only closed between pipelines.
// Method: the test feeds in bytes, outcomes and pauses, and checks what reaches the state machine and the
// client.
#include <gmock/gmock.h>

#include <optional>

#include "conversation_rig.hpp"

namespace bulwark::kv {
namespace {

using consensus::outcome;
using need = conversation::need;
using namespace std::chrono_literals;
using testing::StartsWith;

struct pauses : conversation_rig {
  /// Submits the commands received so far, and fails them with `result`.
  void fail(outcome result) {
    ASSERT_EQ(it.advance(), need::submit);
    it.take_submit();
    it.answered(result, {});
  }

  std::string value_of(const std::string& key) {
    it.received("get " + key + "\r\n");
    return talk_on();
  }
};

const std::string cluster_down_reply = "-CLUSTERDOWN No leader with a quorum; nothing was done\r\n";
const std::string no_value = "$-1\r\n";

struct refused_pipelines : pauses, testing::WithParamInterface<std::tuple<outcome, std::string>> {};

TEST_P(refused_pipelines, are_refused_to_their_end_however_they_come_in) {
  const auto& [result, code] = GetParam();
  it.received("incr n\r\n");
  ASSERT_EQ(it.advance(), need::submit);
  it.take_submit();
  it.received("incr n\r\nget n\r\n");  // while the answer is awaited
  it.answered(result, {});
  EXPECT_EQ(talk_without_pause(), "") << "the client could go on, and that would look like the same pipeline";
  it.received("incr n\r\nsession s 1 incr n\r\nstale 5 get n\r\nincr");  // before the reply is given
  EXPECT_EQ(talk_without_pause(), "");
  it.paused();
  EXPECT_EQ(talk_without_pause(), "") << "there was no pause: the end of a command is missing";
  it.received(" n\r\n*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n");
  const auto out = talk_on();
  EXPECT_THAT(out, StartsWith(result == outcome::unknown ? "-TIMEOUT" : code));
  std::size_t count = 0;
  for (auto offset = out.find(code); offset != std::string::npos; offset = out.find(code, offset + 1))
    ++count;
  EXPECT_EQ(count, result == outcome::unknown ? 7u : 8u) << out;
  EXPECT_EQ(value_of("n"), no_value) << "and what comes behind the pause is served";
}

INSTANTIATE_TEST_SUITE_P(kv, refused_pipelines,
                         testing::Values(std::tuple{outcome::no_leader, "-CLUSTERDOWN"},
                                         std::tuple{outcome::not_done, "-TRYAGAIN"},
                                         std::tuple{outcome::overloaded, "-BUSY"},
                                         std::tuple{outcome::unknown, "-TRYAGAIN"}),
                         [](const auto& row) {
                           return "outcome" + std::to_string(static_cast<int>(std::get<0>(row.param)));
                         });

TEST_F(pauses, a_refused_read_refuses_the_writes_behind_it) {
  it.received("get n\r\n");
  fail(outcome::no_leader);
  it.received("incr n\r\nping\r\nincr\r\n");
  EXPECT_EQ(talk_on(), cluster_down_reply + cluster_down_reply +
                           "+PONG\r\n-ERR wrong number of arguments for 'incr' command\r\n");
  EXPECT_EQ(value_of("n"), no_value);
}

TEST_F(pauses, what_was_executed_before_a_refusal_is_the_beginning) {
  limits.batch_commands_max = 2;
  it.received("incr n\r\nincr n\r\nincr n\r\nincr n\r\nincr n\r\n");
  ASSERT_EQ(it.advance(), need::submit);
  it.answered(outcome::done, keys.apply(it.take_submit().payload));
  fail(outcome::no_leader);
  EXPECT_EQ(talk_on(), ":1\r\n:2\r\n" + cluster_down_reply + cluster_down_reply + cluster_down_reply);
  EXPECT_EQ(value_of("n"), "$1\r\n2\r\n");
}

TEST_F(pauses, errors_of_a_command_itself_refuse_nothing) {
  it.received("set k text\r\nincr k\r\nnonsense\r\nget\r\nmulti\r\nmulti\r\nexec\r\nincr n\r\n");
  EXPECT_THAT(talk_on(), testing::EndsWith(":1\r\n"));
}

TEST_F(pauses, are_short_behind_a_single_command) {
  EXPECT_EQ(it.pause_needed(), std::nullopt);
  it.received("incr n\r\n");
  fail(outcome::not_done);
  const auto after_command = it.pause_needed();
  ASSERT_TRUE(after_command);
  EXPECT_LE(*after_command, 5ms);
  it.received("incr n\r\n");
  talk_without_pause();
  const auto after_pipeline = it.pause_needed();
  ASSERT_TRUE(after_pipeline);
  EXPECT_GE(*after_pipeline, 50ms);
  it.received("incr");
  talk_without_pause();
  EXPECT_EQ(it.pause_needed(), std::nullopt) << "more is certain to come";
}

TEST_F(pauses, that_never_come_end_the_connection_behind_what_came) {
  it.received("incr n\r\n");
  fail(outcome::no_leader);
  it.received("incr n\r\nincr");
  EXPECT_EQ(talk_without_pause(), "");
  it.end_without_pause();
  EXPECT_EQ(talk_without_pause(), cluster_down_reply + cluster_down_reply);
  EXPECT_FALSE(it.finished());
  it.received(" n\r\n");
  EXPECT_EQ(talk_without_pause(), cluster_down_reply);
  EXPECT_TRUE(it.finished());
}

TEST_F(pauses, hold_back_only_the_last_of_many_replies) {
  it.received("incr n\r\n");
  fail(outcome::no_leader);
  limits.output_bytes_step = 3 * cluster_down_reply.size();
  for (int i = 0; i < 9; ++i) it.received("incr n\r\n");
  const auto early = talk_without_pause();
  EXPECT_GE(early.size(), 6 * cluster_down_reply.size());
  EXPECT_LT(early.size(), 10 * cluster_down_reply.size());
  it.paused();
  std::string expected;
  for (int i = 0; i < 10; ++i) expected += cluster_down_reply;
  EXPECT_EQ(early + it.take_output(), expected);
}

TEST_F(pauses, are_where_the_conversation_of_a_node_that_stops_ends) {
  it.received("set k v\r\nset k w\r\n");
  ASSERT_EQ(it.advance(), need::submit);
  const auto submission = it.take_submit();
  it.drain();
  EXPECT_EQ(it.pause_needed(), std::nullopt);
  it.received("set k x\r\nping\r\nget k\r\n");
  it.answered(outcome::done, keys.apply(submission.payload));
  EXPECT_EQ(talk_without_pause(), "+OK\r\n+OK\r\n+OK\r\n+PONG\r\n") << "what is last may not be the end";
  it.received("get k\r\n");
  EXPECT_EQ(talk_without_pause(), "$1\r\nx\r\n");
  EXPECT_FALSE(it.finished());
  it.paused();
  EXPECT_TRUE(it.finished());
  EXPECT_EQ(it.take_output(), "$1\r\nx\r\n");
}

TEST_F(pauses, of_a_client_that_asks_nothing_end_it_at_once) {
  it.drain();
  EXPECT_TRUE(it.pause_needed());
  it.paused();
  EXPECT_TRUE(it.finished());
}

TEST_F(pauses, are_longer_while_the_client_lacks_no_reply) {
  it.drain();
  const auto idle = it.pause_needed();
  it.received("ping\r\n");
  EXPECT_EQ(talk_without_pause(), "");
  ASSERT_TRUE(it.pause_needed());
  EXPECT_LT(it.pause_needed(), idle);
}

TEST_F(pauses, do_not_split_a_large_last_reply) {
  limits.output_bytes_step = 10;
  const std::string value(100, 'v');
  it.received("set k " + value + "\r\n");
  talk_on();
  it.drain();
  it.received("ping\r\nget k\r\n");
  EXPECT_EQ(talk_without_pause(), "+PONG\r\n");
  it.paused();
  EXPECT_EQ(it.take_output(), "$100\r\n" + value + "\r\n");
}

}  // namespace
}  // namespace bulwark::kv
