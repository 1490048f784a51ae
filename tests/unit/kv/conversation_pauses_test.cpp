// SPDX-License-Identifier: BSD-3-Clause
// Goal: of a pipeline only its beginning is executed: nothing behind a command that was refused, however the
// pieces come in, so that a client may send all of it again; and a conversation ends between two pipelines.
// Method: bytes, outcomes and pauses in; what reaches the machine and the client out.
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
  /// What came so far is submitted and gets this outcome.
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

const std::string not_now = "-CLUSTERDOWN No leader with a quorum; nothing was done\r\n";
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
  for (auto at = out.find(code); at != std::string::npos; at = out.find(code, at + 1)) ++count;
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
  EXPECT_EQ(talk_on(), not_now + not_now + "+PONG\r\n-ERR wrong number of arguments for 'incr' command\r\n");
  EXPECT_EQ(value_of("n"), no_value);
}

TEST_F(pauses, what_was_executed_before_a_refusal_is_the_beginning) {
  limits.batch_commands_max = 2;
  it.received("incr n\r\nincr n\r\nincr n\r\nincr n\r\nincr n\r\n");
  ASSERT_EQ(it.advance(), need::submit);
  it.answered(outcome::done, keys.apply(it.take_submit().payload));
  fail(outcome::no_leader);
  EXPECT_EQ(talk_on(), ":1\r\n:2\r\n" + not_now + not_now + not_now);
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
  const auto one = it.pause_needed();
  ASSERT_TRUE(one);
  EXPECT_LE(*one, 5ms);
  it.received("incr n\r\n");
  talk_without_pause();
  const auto two = it.pause_needed();
  ASSERT_TRUE(two);
  EXPECT_GE(*two, 50ms);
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
  EXPECT_EQ(talk_without_pause(), not_now + not_now);
  EXPECT_FALSE(it.finished());
  it.received(" n\r\n");
  EXPECT_EQ(talk_without_pause(), not_now);
  EXPECT_TRUE(it.finished());
}

TEST_F(pauses, hold_back_only_the_last_of_many_replies) {
  it.received("incr n\r\n");
  fail(outcome::no_leader);
  limits.output_bytes_step = 3 * not_now.size();
  for (int i = 0; i < 9; ++i) it.received("incr n\r\n");
  const auto early = talk_without_pause();
  EXPECT_GE(early.size(), 6 * not_now.size());
  EXPECT_LT(early.size(), 10 * not_now.size());
  it.paused();
  std::string all;
  for (int i = 0; i < 10; ++i) all += not_now;
  EXPECT_EQ(early + it.take_output(), all);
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
