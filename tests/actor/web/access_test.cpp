// SPDX-License-Identifier: BSD-3-Clause
// Goal: no client reaches the keys, jobs, workflows or stored responses of another, or the server's
// internals. Method: two users call a simulated cluster, with and without partitions.
#include "bulwark/parts/durable_jobs.hpp"
#include "bulwark/parts/durable_workflows.hpp"
#include "bulwark/parts/http_client.hpp"
#include "web_cluster.hpp"

namespace web {
namespace {

using testing::Not;

struct web_access : testing::TestWithParam<std::uint32_t> {
  void launch(const std::vector<http_offer>& routes) {
    const auto work = [](const note& input) {
      if (input.number < 0) throw std::runtime_error{"hunter2"};
    };
    const auto process = [this](workflow& flow, const note& input) { code(flow, input); };
    auto app = web_application(routes);
    app.parts.insert(app.parts.end(), {transactions(), durable_workflows({workflow_for<note>(process)}),
                                       durable_jobs({worker_for<note>(work)})});
    cluster.emplace(3, app, test_cluster_options{.partitions = GetParam()}).advance(2s);
  }

  http_answer as(const std::string& user, http_request request) {
    request.headers.emplace_back("Authorization", "Bearer " + user);
    return send(cluster->node(++requests % 3 + 1), std::move(request));
  }

  std::string offer_warning() {
    for (const auto& warning : cluster->node(1).warnings())
      if (warning.about == "unscoped-offers") return warning.text;
    return {};
  }

  std::function<void(workflow&, const note&)> code = [](workflow&, const note&) {};
  std::optional<test_cluster> cluster;
  std::uint32_t requests = 0;
};

TEST_P(web_access, unscoped_offers_are_reported_and_keep_the_rules_of_rest_routes) {
  launch({rest::keyed<edit>("PUT /mine", "page", "{identity}"), offer_keyed<read_page>("page"),
          rest::start_workflow<note>("PUT /flows/{key}", "{identity}/{key}").identity_in("publisher"),
          offer_workflow<note>(), offer_job<note>()});
  EXPECT_THAT(offer_warning(), HasSubstr("/jobs/note, /keyed/page, /workflows/note"));
  EXPECT_EQ(as("ann", {"PUT", "/mine"}).status, 200u);
  EXPECT_EQ(as("ann", {"POST", "/keyed/page/ann/read_page"}).status, 200u);
  EXPECT_EQ(as("bob", {"POST", "/keyed/page/ann/read_page"}).status, 403u);
  EXPECT_EQ(as("bob", {"GET", "/workflows/note/ann%2F1"}).status, 403u);
  EXPECT_EQ(as("bob", {"POST", "/workflows/note/bob%2F1", R"({"publisher":"ann"})"}).status, 403u);
  EXPECT_EQ(as("bob", {"POST", "/workflows/note/bob%2F1", R"({"publisher":"bob"})"}).status, 200u);
  const std::string id = nlohmann::json::parse(as("ann", {"POST", "/jobs/note", "", "o-9"}).body)["id"];
  for (const auto& name : {id, std::string{"o-9"}}) {
    EXPECT_EQ(as("ann", {"GET", "/jobs/note/" + name}).status, 200u);
    EXPECT_EQ(as("bob", {"GET", "/jobs/note/" + name}).status, 404u);
  }
}

TEST_P(web_access, scoped_offers_keep_their_callers_apart) {
  std::string publisher;
  code = [&](workflow&, const note& input) { publisher = input.publisher; };
  launch(
      {offer_keyed<edit, read_page>("page").for_caller(), offer_job<note>().for_caller(),
       offer_workflow<note>().for_caller().identity_in("publisher"),
       offer<search>("search").allow_if([](const rest::request& call) { return call.identity == "ann"; })});
  EXPECT_EQ(offer_warning(), "");
  EXPECT_EQ(as("ann", {"POST", "/keyed/page/a/edit"}).status, 200u);
  EXPECT_EQ(as("ann", {"POST", "/workflows/note/a?wait_ms=5000"}).status, 200u);
  EXPECT_EQ(publisher, "ann");
  const std::string id = nlohmann::json::parse(as("ann", {"POST", "/jobs/note"}).body)["id"];
  for (const auto& request : std::vector<http_request>{
           {"POST", "/keyed/page/a/read_page"}, {"GET", "/workflows/note/a"}, {"GET", "/jobs/note/" + id}}) {
    EXPECT_EQ(as("ann", request).status, 200u) << request.target;
    EXPECT_EQ(as("bob", request).status, 404u) << request.target;
  }
  EXPECT_EQ(as("bob", {"POST", "/workflows/note/b", R"({"publisher":"ann"})"}).status, 400u);
  EXPECT_EQ(as("bob", {"POST", "/jobs/note?every_ms=1"}).status, 403u);
  EXPECT_EQ(as("ann", {"POST", "/services/search/search"}).status, 200u);
  EXPECT_EQ(as("bob", {"POST", "/services/search/search"}).status, 403u);
}

TEST_P(web_access, a_scope_or_an_odd_identity_lifts_no_rule_of_another_route) {
  launch({rest::start_workflow<note>("PUT /flows/{key}", "{identity}/{key}").identity_in("publisher"),
          offer_workflow<note>().for_caller(),
          rest::keyed<edit>("PUT /mine/{key}", "page", "{identity}/{key}"),
          rest::keyed<read_page>("GET /mine", "page", "{identity}")});
  EXPECT_EQ(as("bob", {"POST", "/workflows/note/1", R"({"publisher":"ann"})"}).status, 403u);
  EXPECT_THAT(as("bob", {"POST", "/workflows/note/1", R"({"publisher":"bob"})"}).body, HasSubstr("bob/1"));
  EXPECT_EQ(as("bob", {"GET", "/workflows/note/bob%2F1"}).status, 200u);
  EXPECT_EQ(as("ann", {"GET", "/workflows/note/bob%2F1"}).status, 400u);
  EXPECT_EQ(as("ann", {"PUT", "/mine/x"}).status, 200u);
  EXPECT_EQ(as("ann/x", {"GET", "/mine"}).status, 403u);
}

TEST_P(web_access, a_stored_token_is_unreadable_without_its_request) {
  const auto issue = [](const note&) { return rest::new_token(); };
  launch({rest::route("POST /login", issue).anonymous(), rest::route("POST /tokens", issue)});
  const auto attempt = [&](const char* path, const char* badge, const char* body = "{}") {
    return as("ann",
              {"POST", path, body, "once", {{"Badge", badge}, {"X-Request-Id", std::to_string(requests)}}});
  };
  const auto login = attempt("/login", "1"), token = attempt("/tokens", "1");
  EXPECT_EQ(login.status, 200u);
  EXPECT_EQ(attempt("/login", "2").status, 504u);
  EXPECT_EQ(attempt("/login", "1").body, login.body);
  EXPECT_EQ(attempt("/tokens", "1", R"({"text":"other"})").status, 504u);
  EXPECT_EQ(attempt("/tokens", "2", "{ }").body, token.body);
}

TEST(web_access_without_a_hook, callers_with_other_headers_share_no_stored_response) {
  const auto whoami = [](const rest::request& call) { return call.headers.bearer_token(); };
  test_cluster cluster{1, {.parts = {http_front({rest::route("POST /me", whoami)})}}};
  const auto node = cluster.node(1);
  EXPECT_EQ(send(node, {"POST", "/me", "", "once"}).body, R"("ann")");
  EXPECT_EQ(node.post("/me", "", "once").status, 504u);
  EXPECT_EQ(send(node, {"POST", "/me", "another body", "once"}).body, R"("ann")");
}

TEST_P(web_access, internal_errors_reach_the_log_but_not_the_client) {
  const auto client = http_client::fake([](const outgoing_request& request) {
    return incoming_response{static_cast<unsigned>(std::stoi(request.body))};
  });
  const auto fail = [](const transaction&) -> later<int> { throw std::runtime_error{"hunter2"}; };
  launch({rest::route("GET /throw", []() -> int { throw std::runtime_error{"hunter2"}; }),
          rest::route("GET /relay/{number}",
                      [=](const note& input) { return client.post("http://hunter2.invalid", input.number); }),
          rest::route("GET /transact",
                      [=](const rest::request& call) { return transact(call.names, "t", {}, fail); })});
  const std::map<std::string, unsigned> cases{
      {"/throw", 504}, {"/relay/404", 502}, {"/relay/429", 503}, {"/relay/500", 504}, {"/transact", 500}};
  for (const auto& [path, status] : cases) {
    const auto logged_before = cluster->log().size();
    const auto answer = as("ann", {"GET", path});
    EXPECT_EQ(answer.status, status) << path;
    EXPECT_THAT(answer.body, Not(HasSubstr("hunter2")));
    EXPECT_EQ(nlohmann::json::parse(answer.body)["trace_id"], answer.trace.trace_id());
    EXPECT_THAT(cluster->log().substr(logged_before), HasSubstr("hunter2"));
  }
}

TEST_P(web_access, a_problem_shows_only_what_the_application_has_meant_to_say) {
  code = [](workflow& flow, const note& input) {
    if (input.number == 1) throw std::runtime_error{"hunter2"};
    if (input.number == 2) flow.step("pay", [] { throw std::runtime_error{"hunter2"}; }, {.attempts = 1});
    if (input.number == 3) flow.call(flow.keyed("page")["hunter2"], read_page{});
    if (input.number == 5)
      flow.parallel_for(std::array{1}, 1,
                        [](int) -> workflow_task<done> { throw std::runtime_error{"hunter2"}; });
    throw workflow_failed{"sold out"};
  };
  launch({offer_workflow<note>(), offer_job<note>()});
  const std::map<std::string, std::string> cases{{"1", "an operator"},
                                                 {"2", "an operator"},
                                                 {"3", "no such page"},
                                                 {"4", "sold out"},
                                                 {"5", "an operator"}};
  for (const auto& [number, text] : cases)
    EXPECT_THAT(
        as("ann", {"POST", "/workflows/note/" + number + "?wait_ms=5000", R"({"number":)" + number + '}'})
            .body,
        testing::AllOf(HasSubstr(text), Not(HasSubstr("hunter2"))));
  as("ann", {"POST", "/jobs/note", R"({"number":-1})", "j"});
  EXPECT_THAT(as("ann", {"GET", "/jobs/note/j?wait_ms=500"}).body, HasSubstr("an operator"));
}

TEST_P(web_access, a_provider_sees_no_workflow_id_and_its_retry_after_is_kept) {
  std::vector<std::pair<std::string, duration>> calls;
  const auto client = http_client::fake([&](const outgoing_request& request) {
    calls.emplace_back(request.headers.value_of("Idempotency-Key"), cluster->elapsed());
    return incoming_response{calls.size() == 1 ? 429u : 200u, "", {{"Retry-After", "3"}}};
  });
  code = [&](workflow& flow, const note&) {
    flow.step("pay", [&] { return client.post("http://pay.invalid", 1, flow.idempotency_key()); });
  };
  launch({offer_workflow<note>().for_caller()});
  EXPECT_THAT(as("ann", {"POST", "/workflows/note/two%0Alines?wait_ms=5000"}).body, HasSubstr("completed"));
  ASSERT_EQ(calls.size(), 2u);
  EXPECT_THAT(calls[0].first, testing::MatchesRegex("[0-9a-f]{32}"));
  EXPECT_EQ(calls[1].first, calls[0].first);
  EXPECT_GE(calls[1].second - calls[0].second, 3s);
}

INSTANTIATE_TEST_SUITE_P(partitions, web_access, testing::Values(0u, 8u));

}  // namespace
}  // namespace web
