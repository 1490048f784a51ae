// SPDX-License-Identifier: BSD-3-Clause
// Goal: a client's requests are those that routes bind, and its retries back off and never hide a doubt.
// tests/cluster/parts/client.py has the whole client with real nodes.
#include "frontends/client/call_retries.hpp"
#include "frontends/client/route_request.hpp"
#include "web_cluster.hpp"

namespace web {
namespace {

template <class Message>
outgoing_request request_of(const std::string& route, const Message& message,
                            const call_options& options = {}) {
  return fronts::request_for_route({route, as_json(message), as_json(Message{})}, options);
}

TEST(client_requests, a_route_gets_the_message_that_was_sent) {
  test_cluster cluster{
      1, web_application(
             {rest::service<search>("POST /search/{name}", "search").identity_in("user").query("tags")})};
  for (const std::string name : {"plain", "007", "a/b c?d#e%2F&f=+", "größe", "{id}"}) {
    search sent{.id = -5, .name = name, .tags = {2, 1}};
    for (const auto& request : {request_of("GET /search/{name}/{id}", sent),
                                request_of("POST /search/{name}", sent, {.query_fields = {"tags"}})}) {
      const auto answer = send(cluster.node(1), {request.method, request.url, request.body});
      sent.user = "ann";
      EXPECT_EQ(answer.body, http_client::json_body(as_json(sent))) << request.url;
    }
  }
}

TEST(client_requests, what_no_url_can_carry_is_an_error) {
  for (const auto* route :
       {"/no/method", "GET no/slash", "GET /a?b", "GET /{missing}", "GET /{name}", "GET /{tags}"})
    EXPECT_THROW(request_of(route, search{}), std::invalid_argument) << route;
  EXPECT_THROW(request_of("GET /{name}", search{.name = ".."}), std::invalid_argument);
  EXPECT_THROW(request_of("GET /{rest...}", done{}, {.path = {{"rest", "a/../b"}}}), std::invalid_argument);
  EXPECT_EQ(request_of("GET /{rest...}", done{}, {.path = {{"rest", "a b/c"}}}).url, "/a%20b/c");
}

TEST(client_retries, all_nodes_are_tried_at_once_and_rounds_back_off) {
  fronts::call_retries retries{3, true};
  std::vector<duration> delays(6);
  for (auto& delay : delays) delay = retries.on_failure({request_outcome::not_done}, 1min, 0.5).value();
  EXPECT_THAT(delays, ElementsAre(0ms, 0ms, 50ms, 0ms, 0ms, 100ms));
  EXPECT_EQ(retries.on_failure({request_outcome::not_done, 429, 2s}, 1min, 0.5), 2s);
  EXPECT_FALSE(retries.on_failure({request_outcome::not_done, 429, 2min}, 1min, 0.5));
  EXPECT_EQ(retries.outcome(), request_outcome::not_done);
}

TEST(client_retries, a_write_stays_in_doubt_after_a_later_refusal) {
  for (const bool may_change : {false, true}) {
    fronts::call_retries retries{3, may_change};
    EXPECT_TRUE(retries.on_failure({request_outcome::unknown}, 1min, 0.5));
    EXPECT_FALSE(retries.on_failure({request_outcome::refused, 401}, 1min, 0.5));
    EXPECT_EQ(retries.outcome(), may_change ? request_outcome::unknown : request_outcome::refused);
  }
}

TEST(client_retries, a_handler_that_always_crashes_is_called_six_times) {
  for (const fronts::failed_attempt failure :
       {fronts::failed_attempt{request_outcome::unknown, 504},
        {.outcome = request_outcome::unknown, .is_response_unusable = true}}) {
    fronts::call_retries retries{3, true};
    int attempts = 1;
    while (attempts < 100 && retries.on_failure(failure, 1h, 0.5)) ++attempts;
    EXPECT_EQ(attempts, 6);
  }
}

TEST(client_retries, a_wrong_certificate_ends_the_call_only_if_all_nodes_have_one) {
  fronts::call_retries retries{2, true};
  for (const auto outcome : {request_outcome::refused, request_outcome::not_done, request_outcome::refused})
    EXPECT_TRUE(retries.on_failure({outcome}, 1min, 0.5));
  EXPECT_FALSE(retries.on_failure({request_outcome::refused}, 1min, 0.5));
}

TEST(client_retries, a_round_ends_with_the_longest_pause_that_a_node_has_asked_for) {
  fronts::call_retries retries{2, true};
  EXPECT_EQ(retries.on_failure({request_outcome::not_done, 503, 3s}, 1min, 0.5), 0s);
  EXPECT_EQ(retries.on_failure({request_outcome::not_done}, 1min, 0.5), 3050ms);
}

}  // namespace
}  // namespace web
