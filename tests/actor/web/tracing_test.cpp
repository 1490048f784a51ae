// SPDX-License-Identifier: BSD-3-Clause
// Goal: a trace follows a request through every component, and explains a wait.
#include "bulwark/actors/tracing.hpp"
#include "bulwark/parts/durable_jobs.hpp"
#include "bulwark/parts/durable_workflows.hpp"
#include "bulwark/parts/http_client.hpp"
#include "web_cluster.hpp"

namespace web {
namespace {

using request_tracing::parse_traceparent;
using request_tracing::span_record;

const std::string sampled_parent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

std::vector<span_record> spans_of(test_cluster& cluster, const std::string& trace_id) {
  std::vector<span_record> spans;
  const auto collect = [&] {
    std::ranges::move(request_tracing::span_store::of_process().spans_of(trace_id),
                      std::back_inserter(spans));
  };
  for (const auto id : cluster.nodes())
    if (cluster.node(id).is_running()) cluster.node(id).await(later<done>{done{}}.then(collect));
  return spans;
}

/// Returns the names of each span and its ancestors, such as "/GET /a/ask page/handle".
std::set<std::string> paths_of(const std::vector<span_record>& spans) {
  std::map<std::uint64_t, span_record> by_id;
  for (const auto& span : spans) by_id[span.context.span] = span;
  std::set<std::string> paths;
  for (const auto& span : spans) {
    std::string path;
    for (auto id = span.context.span; by_id.contains(id); id = by_id[id].parent)
      path.insert(0, '/' + by_id[id].text.name);
    paths.insert(path);
  }
  return paths;
}

TEST(traces, only_a_valid_traceparent_is_continued) {
  EXPECT_EQ(parse_traceparent(sampled_parent).traceparent(), sampled_parent);
  EXPECT_TRUE(parse_traceparent("01" + sampled_parent.substr(2) + "-more"));
  for (const auto& invalid :
       {sampled_parent + "-more", "ff" + sampled_parent.substr(2), sampled_parent.substr(1),
        sampled_parent.substr(0, 54) + "A", "00-" + std::string(32, '0') + sampled_parent.substr(35),
        sampled_parent.substr(0, 36) + std::string(16, '0') + "-01"})
    EXPECT_FALSE(parse_traceparent(invalid)) << invalid;
}

TEST(traces, they_pass_through_workflows_transactions_keys_jobs_routers_and_outgoing_calls) {
  std::vector<std::string> outgoing;
  const auto client = http_client::fake([&](const outgoing_request& request) {
    outgoing.push_back(parse_traceparent(request.headers.value_of("traceparent")).trace_id());
    return incoming_response{outgoing.size() == 1 ? 503u : 200u};
  });
  const auto process = [](workflow& flow, const note& input) {
    flow.sleep(1s);
    flow.call(flow.keyed("page")["a"], edit{});
    flow.step("search", [&] { return ask(flow.names().router("search"), 5s, search{}); });
    flow.transact("submit", {}, [&](const transaction& current) { current.submit("job", input); });
  };
  auto app = web_application({rest::start_workflow<note>("PUT /flows/{key}")});
  const auto notify = [client](const note& input) {
    return client.post("https://partner.invalid/secret", input);
  };
  app.parts.insert(app.parts.end(), {transactions(), durable_workflows({workflow_for<note>(process)}),
                                     durable_jobs({worker_for<note>(notify)})});
  test_cluster cluster{3, app};
  const auto trace_id =
      send(cluster.node(1), {"PUT", "/flows/w?wait_ms=5000", "", "", {{"traceparent", sampled_parent}}})
          .trace.trace_id();
  const job_queue jobs{cluster.node(1).services()};
  cluster.advance(5s);
  EXPECT_EQ(trace_id, sampled_parent.substr(3, 32));
  EXPECT_THAT(outgoing, ElementsAre(trace_id, trace_id));
  const auto paths = paths_of(spans_of(cluster, trace_id));
  EXPECT_THAT(paths, testing::Each(testing::StartsWith("/PUT /flows/{key}")));
  for (const auto* ending : {"workflow note/call/transaction/ask page/wait", "ask page/handle",
                             "transaction/save", "ask bulwark.workflows/save",
                             "step search/ask search/handle", "job note/POST https://partner.invalid"})
    EXPECT_THAT(paths, Contains(testing::EndsWith(ending)));
  EXPECT_THAT(
      cluster.node(1).await(jobs.find("job")).failures,
      ElementsAre(testing::Field(&consensus::jobs::failed_attempt::problem, HasSubstr("status 503"))));
}

TEST(traces, a_request_that_is_not_sampled_shows_why_it_waited_for_a_killed_node) {
  test_cluster cluster{3, web_application()};
  const auto host = cluster.host_of("page", "a");
  const http_request request{
      "PUT", "/pages/a", "", "", {{"traceparent", sampled_parent.substr(0, 54) + "0"}}};
  cluster.call(cluster.node(host % 3 + 1).services().keyed("page")["a"], edit{});
  EXPECT_TRUE(spans_of(cluster, send(cluster.node(host % 3 + 1), request).trace.trace_id()).empty());
  cluster.kill(host);
  cluster.advance(50ms);
  const auto spans = spans_of(cluster, send(cluster.node(host % 3 + 1), request).trace.trace_id());
  EXPECT_THAT(paths_of(spans), Contains("/PUT /pages/{key}/ask page/wait"));
  EXPECT_TRUE(std::ranges::any_of(spans, [&](const span_record& span) {
    return span.length > 2s && span.text.detail.starts_with('n' + std::to_string(host) + " is unreachable");
  }));
}

TEST(http_client_fakes, they_follow_the_rules_of_the_real_client) {
  test_cluster cluster{1, {}};
  const auto node = cluster.node(1);
  const auto client = http_client::fake([](const outgoing_request& request) {
    return incoming_response{200, request.body};
  });
  EXPECT_EQ(
      node.await(client.send_for<card>({.url = "http://a.invalid", .body = R"({"number":"1","new":2})"}))
          .number,
      "1");
  EXPECT_EQ(outcome_of(node.try_await(client.post<card>("http://a.invalid", 5)).error()),
            request_outcome::unknown);
  for (const auto* url : {"ftp://a.invalid", "http://", "http://a.invalid:0", "http://a.invalid/\r\n",
                          "http://user:secret@a.invalid"})
    EXPECT_THAT(error_sentence(node.try_await(client.send({.url = url})).error()),
                testing::AllOf(HasSubstr("the URL"), testing::Not(HasSubstr("secret"))));
  EXPECT_THAT(
      error_sentence(
          node.try_await(client.send({.url = "http://a.invalid", .headers = {{"A", "a\r\nb: c"}}})).error()),
      HasSubstr("line break"));
  EXPECT_THAT(error_sentence(node.try_await(http_client{}.send({.url = "http://a.invalid"})).error()),
              HasSubstr("fake()"));
  EXPECT_EQ(http_client::escape("a/b c\xff"), "a%2Fb%20c%FF");
}

}  // namespace
}  // namespace web
