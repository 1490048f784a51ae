// SPDX-License-Identifier: BSD-3-Clause
// client.py runs these cases one by one, with the URLs of its nodes as arguments. They link only the client.
#include <gmock/gmock.h>

#include <filesystem>
#include <thread>

#include "bulwark/client.hpp"
#include "client_messages.hpp"

using namespace bulwark;
using namespace std::chrono_literals;

namespace {

std::vector<std::string> urls;

call_failed failure_of(const std::function<void()>& call) {
  try {
    call();
  } catch (const call_failed& failure) {
    return failure;
  }
  throw std::logic_error{"the call has succeeded"};
}

TEST(client, answers_and_errors) {
  const cluster_client client{{.urls = urls}};
  EXPECT_EQ(client.call_service("describer", tally::describe_node{}), "the limit is 1000000");
  for (int repetition = 0; repetition < 2; ++repetition)
    EXPECT_EQ(client.call_key("total", "a/b ü", tally::add{2}, {.idempotency_key = "once"}), 2);

  const auto refusal = failure_of([&] { client.call_key("total", "a", tally::add{2'000'000}); });
  EXPECT_EQ(std::tuple(refusal.outcome, refusal.status, refusal.reason),
            std::tuple(request_outcome::refused, 409u, "the limit is reached"));
  EXPECT_EQ(failure_of([&] { client.call("GET /missing"); }).status, 404u);
  const auto crash = failure_of([&] { client.call_key("total", "a", tally::add{-1}, {.timeout = 2s}); });
  EXPECT_EQ(crash.outcome, request_outcome::unknown);
  EXPECT_NE(crash.idempotency_key, "");
  const auto mismatch = failure_of([&] { client.call<int>("POST /services/describer/describe_node"); });
  EXPECT_THAT(mismatch.what(), testing::HasSubstr("has succeeded, but"));
  EXPECT_NE(mismatch.idempotency_key, "");
  const cluster_client logged_out{
      {.urls = urls, .current_token = []() -> std::string { throw std::runtime_error{"no token"}; }}};
  EXPECT_THAT(failure_of([&] { logged_out.call("GET /missing"); }).what(), testing::HasSubstr("no token"));

  const std::string bytes(2 << 20, '\xff');
  EXPECT_EQ(client.send("PUT /files/a/photo", bytes).status, 200u);
  EXPECT_TRUE(client.send("GET /files/a/photo", "").body == bytes);

  const cluster_client impatient{{.urls = urls, .attempt_timeout = 50ms}};
  EXPECT_EQ(impatient.call_key("total", "slow", tally::add{1, 500}), 1);
  EXPECT_EQ(client.call_key("total", "slow", tally::add{0}), 1);
}

TEST(client, without_nodes) {
  const cluster_client client{{.urls = urls, .token = "secret", .timeout = 500ms}};
  const auto failure = failure_of([&] { client.call_key("total", "a", tally::add{1}); });
  EXPECT_EQ(failure.outcome, request_outcome::not_done);
  EXPECT_THAT(failure.what(), testing::AllOf(testing::HasSubstr("cannot connect"),
                                             testing::Not(testing::HasSubstr("secret"))));
}

TEST(client, counts_until_it_is_stopped) {
  const cluster_client client{{.urls = urls, .timeout = 120s, .attempt_timeout = 1s}};
  std::vector<std::jthread> threads;
  for (const std::string key : {"p", "q", "r", "s"})
    threads.emplace_back([&client, key] {
      for (int expected = 1; expected == 1 || !std::filesystem::exists("stop"); ++expected)
        ASSERT_EQ(client.call_key("total", key, tally::add{1, 20}), expected);
    });
}

}  // namespace

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  urls.assign(argv + 1, argv + argc);
  return RUN_ALL_TESTS();
}
