// SPDX-License-Identifier: BSD-3-Clause
// Goal: the HTTP client reads real responses, waits when it is told to, and keeps users' text in its place.
#include "bulwark/actors/error_marks.hpp"
#include "frontends/client/response_rules.hpp"
#include "web_cluster.hpp"

namespace web {

struct comment {
  std::vector<comment> replies{};
};
BULWARK_FIELDS(comment)

namespace {

TEST(http_client_rules, unknown_fields_are_ignored_at_any_depth) {
  std::string body;
  for (int depth = 0; depth < 20; ++depth) body.insert(0, R"({"new":1,"replies":[)").append("]}");
  test_cluster cluster{1, {}};
  const auto client = http_client::fake([&](const outgoing_request&) {
    return incoming_response{200, body};
  });
  EXPECT_EQ(cluster.node(1).await(client.send_for<comment>({.url = "http://a.invalid"})).replies.size(), 1u);
}

TEST(http_client_rules, escaped_text_names_no_other_path_and_breaks_no_header) {
  test_cluster cluster{1, {}};
  const auto node = cluster.node(1);
  const auto client = http_client::fake([](const outgoing_request& request) {
    return incoming_response{200, std::string{request.headers.value_of("Idempotency-Key")}};
  });
  for (const auto* text : {".", "..", "../admin", "a\\..\\b"}) {
    EXPECT_FALSE(node.try_await(client.send({.url = "http://a.invalid/" + http_client::escape(text)})))
        << text;
    EXPECT_TRUE(node.try_await(client.send({.url = "http://a.invalid/?q=" + http_client::escape(text)})))
        << text;
  }
  EXPECT_EQ(node.await(client.send({.url = "http://a.invalid/a..%20b", .idempotency_key = "a\nb"})).body,
            "a%0Ab");
}

TEST(http_client_rules, retry_waits_as_long_as_it_is_told_or_gives_up) {
  for (const auto* wait : {"3", "2.5", "3.0", "Sun, 06 Nov 1994 08:49:40 GMT",
                           "Sunday, 06-Nov-94 08:49:40 GMT", "Sun Nov  6 08:49:40 1994"}) {
    const incoming_response busy{429, "", {{"Date", "Sun, 06 Nov 1994 08:49:37 GMT"}, {"Retry-After", wait}}};
    EXPECT_EQ(bulwark::detail::retry_delay_in(error_text(fronts::error_of_status(busy, "a"))), 3s) << wait;
  }
  EXPECT_EQ(
      bulwark::detail::retry_delay_in("std::runtime_error: a responded with status 429; Retry-After: 9"), 0s);
  test_cluster cluster{1, {}};
  int calls = 0;
  const auto client = http_client::fake([&](const outgoing_request&) {
    ++calls;
    return incoming_response{429, "", {{"Retry-After", "3"}}};
  });
  EXPECT_FALSE(cluster.node(1).try_await(client.send({.url = "http://a.invalid"}).retry().within(5s)));
  EXPECT_EQ(calls, 2);
}

TEST(http_client_rules, a_redirect_leaks_no_credential_and_drops_no_write) {
  const auto follow = [](unsigned status, const std::string& location) -> std::string {
    const auto next = fronts::redirected({"POST", "https://a.invalid/b/c?d", "body", {{"X-Key", "secret"}}},
                                         {status, "", {{"Location", location}}});
    if (!next) return "stays";
    return next->method + ' ' + next->url + ' ' + next->body + ' ' +
           std::string{next->headers.value_of("X-Key")};
  };
  EXPECT_EQ(follow(307, "e"), "POST https://a.invalid/b/e body secret");
  EXPECT_EQ(follow(308, "../e f?g:h#i"), "POST https://a.invalid/e%20f?g:h body secret");
  EXPECT_EQ(follow(303, "?e"), "GET https://a.invalid/b/c?e  secret");
  EXPECT_EQ(follow(307, "//a.invalid:444"), "POST https://a.invalid:444/ body ");
  EXPECT_EQ(follow(302, "/e"), "stays");
  for (const auto* location : {"http://a.invalid/", "file:///e", ""})
    EXPECT_EQ(follow(307, location), "stays");
}

}  // namespace
}  // namespace web
