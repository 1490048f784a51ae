// SPDX-License-Identifier: BSD-3-Clause
// Goal: REST routes bind, authenticate and respond as documented, and scans list every key once.
#include "web_cluster.hpp"

namespace web {
namespace {

TEST(rest_routes, they_bind_the_path_the_query_a_header_and_the_identity) {
  test_cluster cluster{1, web_application()};
  const auto node = cluster.node(1);
  EXPECT_EQ(
      status_and_body(
          node, {"GET", "/search/007%2F/-5?tags=2&shade=green&tags=1", "", "", {{"accept-language", "de"}}}),
      R"(200 {"id":-5,"user":"ann","name":"007/","language":"de","shade":"green","tags":[2,1]})");
  const std::map<std::string, std::string> refusals{
      {"/search/a/x", "400 .*id: expected a whole number"},
      {"/search/a/1?user=bob", "400 .*no such parameter"},
      {"/search/a/1?shade=red&shade=red", "400 .*more than once"},
      {"/search/%4/1", "400 .*hexadecimal"},
      {"/search//1", "404 "},
      {"/things", "405 "},
      {"/topics/secret", "403 "},
      {"/topics/" + std::string(256, 'x'), "400 .*255"},
      {"/pages?limit=0", "400 .*1 to 1000"}};
  for (const auto& [target, expected] : refusals)
    EXPECT_THAT(status_and_body(node, {"GET", target}), testing::ContainsRegex(expected));
  EXPECT_EQ(node.get("/pages").status, 401u);
  EXPECT_EQ(node.get("/openapi.json").status, 200u);
  EXPECT_EQ(node.await(node.http({"GET", "/pages", "", "", {{"Cookie", "a=b; user=ann"}}})).status, 200u);
}

TEST(rest_routes, a_401_blames_the_bearer_token_only_if_the_hook_has_refused_it) {
  test_cluster cluster{1, web_application()};
  const auto hook = [](const http_request& request) -> later<std::string> {
    const auto token = request.headers.bearer_token();
    if (token == "expired") return refuse(401, "the token has expired");
    return token == "valid" ? token : "";
  };
  const auto wrong_password = [](const http_call&) -> later<json_value> { return refuse(401, "try again"); };
  const auto challenge = [&](const std::string& authorization, bool needs_token) {
    const http_routes routes{
        {{.path = "/password", .call = wrong_password}}, "test", {}, {}, needs_token, hook};
    const auto answer = cluster.node(1).await(
        routes.answer({"POST", "/password", "", "", {{"Authorization", authorization}}}));
    EXPECT_EQ(answer.status, 401u);
    return std::string{answer.headers.value_of("WWW-Authenticate")};
  };
  EXPECT_EQ(challenge("Bearer expired", false), R"(Bearer error="invalid_token")");
  EXPECT_EQ(challenge("Bearer unknown", false), R"(Bearer error="invalid_token")");
  EXPECT_EQ(challenge("Bearer valid", false), "");
  EXPECT_EQ(challenge("Basic YQ==", false), "");
  EXPECT_EQ(challenge("Bearer of-the-frontend", true), "");
}

TEST(rest_routes, a_retry_gets_the_same_response_on_any_node_but_another_user_does_not) {
  test_cluster cluster{3, web_application()};
  cluster.advance(2s);
  for (const auto id : cluster.nodes()) {
    EXPECT_EQ(status_and_body(cluster.node(id), {"GET", "/pages/none"}),
              R"(404 {"outcome":"refused","error":"no such page"})");
    const auto text = std::to_string(id);
    const auto answer =
        send(cluster.node(id),
             {"POST", "/things", nlohmann::json{{"publisher", text}, {"text", text}}.dump(), "once"});
    EXPECT_EQ(answer.status, 201u);
    EXPECT_EQ(answer.body, R"("ann 1")");
    EXPECT_EQ(answer.headers.value_of("location"), "1");
    EXPECT_THAT(send(cluster.node(id), {"PUT", "/pages/a", "", "once"}).body, HasSubstr(R"("version":1)"));
  }
  EXPECT_EQ(send(cluster.node(1), {"POST", "/things", "", "once", {{"Authorization", "Bearer bob"}}}).body,
            R"("bob ")");
}

TEST(rest_routes, a_handler_cannot_be_forged_run_twice_or_bring_the_frontend_down) {
  int calls = 0;
  test_cluster cluster{
      1, web_application({rest::route("PATCH /count", [&] { return ++calls; }),
                          rest::route("PURGE /all", []() -> int { throw std::runtime_error{"broken"}; }),
                          rest::service<search>("POST /search", "search").identity_in("user"),
                          rest::keyed<read_page>("GET /mine/{key}", "page", "{identity}/{key}")})};
  const auto node = cluster.node(1);
  EXPECT_THAT(status_and_body(node, {"PURGE", "/all"}), testing::ContainsRegex("504 .*trace_id"));
  EXPECT_EQ(send(node, {"POST", "/search", R"({"user":"bob"})"}).status, 400u);
  EXPECT_EQ(send(node, {"GET", "/mine/a%2Fb"}).status, 400u);
  EXPECT_THAT(status_and_body(node, {"POST", "/things", R"({"text":"a\r\nSet-Cookie: b"})"}),
              testing::ContainsRegex("500 .*line break"));
  for (int attempt = 0; attempt < 2; ++attempt)
    EXPECT_EQ(send(node, {"PATCH", "/count", "", "once"}).body, "1");
  EXPECT_EQ(calls, 1);
}

TEST(rest_routes, checks_come_before_stored_responses_and_callbacks_may_throw) {
  std::vector<later<bool>> verdicts{false, true, caf::make_error(caf::sec::request_timeout)};
  const auto is_allowed = [&](const rest::request&) {
    auto verdict = verdicts.back();
    verdicts.pop_back();
    return verdict;
  };
  int calls = 0;
  test_cluster cluster{
      1, web_application({rest::route("POST /login", [](const note& user) { return user.text; }).anonymous(),
                          rest::route("POST /guarded", [] {}).allow_if(is_allowed),
                          rest::route("POST /users/{id}", [&] { return ++calls; }),
                          rest::route("POST /users/me", [] { return 0; }),
                          rest::route("GET /late/{id}", [](const rest::request& call) {
                            return wait_for(1ms).then([&] { return call.expand("a/{id}"); });
                          })})};
  cluster.advance(2s);
  const auto node = cluster.node(1);
  EXPECT_EQ(node.post("/login", R"({"text":"ann"})", "once").body, R"("ann")");
  EXPECT_EQ(node.post("/login", R"({"text":"bob"})", "once").body, R"("bob")");
  for (const auto status : {503u, 200u, 403u})
    EXPECT_EQ(send(node, {"POST", "/guarded", "", "once"}).status, status);
  for (const auto* path : {"/users/a@b", "/users/a%40b"})
    EXPECT_EQ(send(node, {"POST", path, "", "once"}).body, "1");
  EXPECT_EQ(send(node, {"POST", "/users/me"}).body, "0");
  EXPECT_EQ(send(node, {"GET", "/late/a%2Fb"}).status, 400u);
}

TEST(rest_routes, a_mistake_in_a_route_is_named) {
  test_cluster cluster{1, web_application()};
  const std::vector<std::pair<rest::endpoint, std::string>> mistakes{
      {rest::keyed<read_page>("/pages/{key}", "page"), "expected a method"},
      {rest::keyed<read_page>("GET /{key}", "page", "{identity}-{key}"), "between two slashes"},
      {rest::keyed<read_page>("GET /pages/{id}", "page"), "lacks {key}"},
      {rest::keyed<read_page>("GET /{key}", "pages"), "no keyed service"},
      {rest::keyed<edit>("GET /{key}", "page"), "is nested"},
      {rest::service<search>("GET /{typo}", "search"), "no field for {typo}"},
      {rest::service<search>("GET /", "search").identity_in("typo"), "no field"},
      {rest::service<search>("GET /", "search").identity_in("user").anonymous(), "it is anonymous"}};
  for (const auto& mistake : mistakes)
    EXPECT_THAT([&] { mistake.first(cluster.node(1).services()); },
                testing::ThrowsMessage<std::invalid_argument>(HasSubstr(mistake.second)));
}

caf::behavior show_arguments(keyed_actor<page>* self, const std::string& text, const std::string_view& view) {
  return handlers(self, [&](const search&) { return search{.name = text + std::string{view}}; });
}

TEST(keyed_arguments, those_that_are_converted_for_a_reference_stay_alive) {
  const auto kind = [](const services&) {
    return keyed_kind_of("page", {}, show_arguments, "a", std::string(40, 'b'));
  };
  test_cluster cluster{1, {.parts = {consensus::keyed_part("page", kind)}}};
  EXPECT_EQ(cluster.call(cluster.node(1).services().keyed("page")["a"], search{}).name,
            'a' + std::string(40, 'b'));
}

TEST(key_scans, they_list_each_key_once_across_a_failover_and_activate_none) {
  test_cluster cluster{3, web_application()};
  std::set<std::string> expected;
  for (int number = 0; number < 60; ++number) {
    const auto key = "abc"[number % 3] + ("\xff%41" + std::to_string(number));
    cluster.start(cluster.node(1).services().keyed("page")[key], edit{});
    if (key.front() == 'b') expected.insert(key);
  }
  cluster.wait_for_calls();
  EXPECT_EQ(send(cluster.node(1), {"GET", "/pages/b-only-read"}).status, 404u);
  std::vector<std::string> listed;
  scan_options options{.prefix = "b", .limit = 7};
  do {
    const auto found = cluster.await_with_retries(
        [&](const services& names) { return scan_keys<page>(names, "page", options); });
    if (listed.empty()) cluster.kill(cluster.leader());
    for (const auto& entry : found.entries) listed.push_back(entry.key);
    options.after = nlohmann::json::parse(nlohmann::json(found.next).dump());
  } while (!options.after.empty());
  EXPECT_THAT(listed, testing::ElementsAreArray(expected));
  // No actor of the dead node's keys can run before its lease has expired.
  const auto before = cluster.elapsed();
  EXPECT_EQ(nlohmann::json::parse(send(cluster.any_live_node(), {"GET", "/pages"}).body)["entries"].size(),
            60u);
  EXPECT_LT(cluster.elapsed() - before, 100ms);
  EXPECT_EQ(cluster.await_with_retries([](const services& names) { return scan_keys<note>(names, "page"); })
                .unreadable.size(),
            60u);
}

}  // namespace
}  // namespace web
