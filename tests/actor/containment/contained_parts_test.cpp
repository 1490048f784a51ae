// SPDX-License-Identifier: BSD-3-Clause
// Goal: policies and isolation work with routes, jobs and workflows, and across nodes. Method: test clusters,
// with and without partitions.
#include "bulwark/parts.hpp"
#include "bulwark/parts/durable_workflows.hpp"
#include "bulwark/parts/http_client.hpp"
#include "bulwark/parts/rest.hpp"
#include "bulwark/parts/transactions.hpp"
#include "bulwark/testkit/test_cluster.hpp"

namespace billing {
struct charge {};
struct refund {};
}  // namespace billing
BULWARK_MESSAGES(billing, 1000, charge, refund)

namespace billing {
namespace {

using namespace bulwark;
using namespace bulwark::testkit;
using namespace std::chrono_literals;

// Programs of earlier releases may declare their options in this way.
[[maybe_unused]] constexpr job_options constant_job_options{};
[[maybe_unused]] constexpr step_options constant_step_options{};

caf::behavior charging(service_actor* self, const later<done>& call) {
  return handlers(self, [call](charge) { return call.retry({.is_repeatable = true}); });
}

struct contained_parts : testing::TestWithParam<std::uint32_t> {
  /// The policy applies to the HTTP client of the service, to the job `charge` and to the workflow's step.
  application app(const policy_options& options) {
    policy = {"bank", options};
    const call_policy api{
        "api", {.rate = {.calls = 1, .per = 1min, .per_caller = true}, .scope = policy_scope::cluster}};
    auto plain = client.send_for<done>({.url = "http://bank.invalid", .timeout = 1h});
    guarded = client.with_policy(policy).send_for<done>({.url = "http://bank.invalid", .timeout = 1h});
    const auto paying = [plain, this](workflow& flow, const charge&) {
      flow.step("pay", [&] { return plain; }, {.attempts = 1, .timeout = 5s, .policy = policy});
    };
    const auto retrying = [](const rest::request& call) {
      return bulwark::ask(call.names.router("till"), 10s, charge{})
          .retry({.is_repeatable = true})
          .retry({.is_repeatable = true});
    };
    const auto ping = [](const rest::request&) { return true; };
    return {.parts = {
                call_policies({policy, api}), isolated_service("till", charging, {.processes = 2}, guarded),
                durable_jobs({worker_for<charge>([plain](charge) { return plain; },
                                                 {.tries = 1, .isolated = true, .policy = policy}),
                              worker_for<refund>([this](refund) { return guarded; }, {.tries = 1})}),
                transactions(), durable_workflows({workflow_for<charge>(paying)}),
                http_front({rest::route("POST /pay", retrying), rest::route("GET /ping", ping),
                            rest::route("POST /ping/{key}", ping).with_policy(api, [](const http_call& call) {
                              return call.key;
                            })})}};
  }

  call_policy policy;
  later<done> guarded{done{}};
  unsigned status = 200;
  duration latency = 10ms;
  int calls = 0;
  const http_client client = http_client::fake([this](const outgoing_request&) {
    ++calls;
    return wait_for(latency).then([this] { return incoming_response{status}; });
  });
};

TEST_P(contained_parts, a_minute_of_outage_under_three_layers_of_retries_costs_few_calls_and_no_latency) {
  test_cluster cluster{3, app({.retries = {.ratio = 0.1}}), {.partitions = GetParam()}};
  const auto time_of_ping = [&] {
    const auto began = cluster.elapsed();
    EXPECT_EQ(cluster.node(1).get("/ping").status, 200u);
    return cluster.elapsed() - began;
  };
  const auto usual = time_of_ping();
  status = 500;
  constexpr int originals = 120;
  for (int call = 0; call < originals; ++call) {
    const auto node = cluster.any_live_node();
    node.start(node.http({.target = "/pay"}));
    EXPECT_LE(time_of_ping(), usual + 10ms);  // A node may be waiting for its disk.
    cluster.advance(500ms);
  }
  cluster.wait_for_calls();
  EXPECT_GT(calls, originals);
  EXPECT_LE(calls, originals * 1.2);
}

TEST_P(contained_parts, a_rejection_uses_up_no_attempt_of_a_job_or_step) {
  test_cluster cluster{
      3, app({.rate = {.calls = 1}, .scope = policy_scope::cluster}), {.partitions = GetParam()}};
  cluster.advance(3s);
  const auto node = cluster.node(1);
  const job_queue jobs{node.services()};
  const workflow_client flows{node.services()};
  const auto began = cluster.elapsed();
  for (const std::string id : {"a", "b", "c", "d"})
    node.await(
        when_all(jobs.submit(id, charge{}), jobs.submit(id + id, refund{}), flows.start(id, charge{})));
  for (const std::string id : {"a", "b", "c", "d"})
    node.await(when_all(jobs.result<charge>(id, 50s), jobs.result<refund>(id + id, 50s),
                        flows.result<charge>(id, 50s)));
  EXPECT_EQ(calls, 12);
  EXPECT_GE(cluster.elapsed() - began, 11s);
}

TEST_P(contained_parts, steps_that_time_out_open_the_circuit) {
  test_cluster cluster{1, app({.breaker = {.failure_rate = 1, .window = 2, .open_for = 1h}})};
  latency = 1min;
  const workflow_client flows{cluster.node(1).services()};
  for (const auto* id : {"a", "b", "c"}) {
    cluster.node(1).await(flows.start(id, charge{}));
    cluster.advance(10s);
  }
  EXPECT_EQ(calls, 2);
  EXPECT_FALSE(cluster.node(1).await(flows.status("c")).is_finished());
}

TEST_P(contained_parts, the_waiting_calls_of_a_lost_node_block_nobody_for_long) {
  test_cluster cluster{3,
                       app({.concurrency = {.calls = 1, .wait_max = 1min}, .scope = policy_scope::cluster}),
                       {.partitions = GetParam()}};
  const auto host = cluster.host_of("limiter:bank"), victim = host % 3 + 1;
  cluster.advance(3s);
  for (int call = 0; call < 60; ++call) cluster.node(victim).start(guarded);
  cluster.advance(50ms);
  cluster.kill(victim);
  cluster.node(host).await(guarded.within(14s));
}

TEST_P(contained_parts, a_planned_move_of_the_limiter_rejects_no_call) {
  const auto program = app({.concurrency = {.calls = 2}, .scope = policy_scope::cluster});
  test_cluster cluster{3, program, {.partitions = GetParam()}};
  const auto host = cluster.host_of("limiter:bank");
  latency = 100ms;
  auto client_calls = guarded;
  for (int call = 1; call < 40; ++call) client_calls = client_calls.then([this] { return guarded; });
  for (int caller = 0; caller < 3; ++caller) cluster.node(host % 3 + 1).start(client_calls);
  cluster.advance(3s);
  cluster.upgrade(host, program);
  cluster.wait_for_calls();
  EXPECT_EQ(calls, 120) << cluster;
}

TEST_P(contained_parts, five_calls_at_once_hold_while_each_node_is_killed) {
  test_cluster cluster{
      3, app({.concurrency = {.calls = 5}, .scope = policy_scope::cluster}), {.partitions = GetParam()}};
  std::array<int, 4> running{};
  int most_at_once = 0;
  const auto slow_call = [&](std::uint32_t node) {
    return later<done>{done{}}.then([&, node] {
      ++running[node];
      most_at_once = std::max(most_at_once, running[1] + running[2] + running[3]);
      return wait_for(20s).then([&, node] { --running[node]; });
    });
  };
  for (std::uint32_t victim = 1; victim <= 3; ++victim) {
    cluster.kill(victim);
    most_at_once = running[victim] = 0;
    for (std::uint32_t call = 0; call < 120; ++call) {
      const auto node = (victim + call % 2) % 3 + 1;
      cluster.node(node).start(policy.run(slow_call(node)));
      cluster.advance(250ms);
    }
    EXPECT_EQ(most_at_once, 5);
    cluster.recover();
  }
}

TEST_P(contained_parts, a_route_answers_429_on_every_node_and_does_not_store_that) {
  test_cluster cluster{3, app({.rate = {.calls = 1, .per = 1h}}), {.partitions = GetParam()}};
  cluster.advance(3s);
  EXPECT_EQ(cluster.node(1).post("/ping/ada", "").status, 200u);
  const auto limited = cluster.node(2).post("/ping/ada", "", "key");
  EXPECT_EQ(limited.status, 429u);
  EXPECT_EQ(limited.headers.value_of("Retry-After"), "60");
  EXPECT_THAT(limited.body, testing::HasSubstr("not_done"));
  EXPECT_EQ(cluster.node(2).post("/ping/bob", "").status, 200u);
  for (std::uint32_t node = 1; node <= 3; ++node) cluster.node(node).await(guarded);
  EXPECT_EQ(cluster.node(1).post("/pay", "").status, 503u) << "the limit of a dependency is not the client's";
  cluster.advance(1min);
  EXPECT_EQ(cluster.node(3).post("/ping/ada", "", "key").status, 200u);
  cluster.partition({3});
  cluster.advance(10s);
  EXPECT_EQ(cluster.node(3).post("/ping/eve", "").status, 200u);
  EXPECT_EQ(cluster.node(3).post("/ping/eve", "").status, 429u);
}

TEST_P(contained_parts, a_test_cluster_has_the_tree_of_the_processes) {
  test_cluster cluster{3, app({}), {.partitions = GetParam()}};
  cluster.crash("n2/app/till/till-2");
  EXPECT_THAT(cluster, EventuallySees(InOrder(Restarted("n2/app/till/till-2"))));
  cluster.crash("n2/app/till");
  cluster.rolling_upgrade(app({}));
  cluster.call(*cluster.node(1).services().whereis("till/2"), charge{});
  EXPECT_EQ(calls, 1);
}

INSTANTIATE_TEST_SUITE_P(partitions, contained_parts, testing::Values(0u, 4u));

}  // namespace
}  // namespace billing
