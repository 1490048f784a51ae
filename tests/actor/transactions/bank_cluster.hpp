// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <gmock/gmock.h>
#include <nlohmann/json.hpp>

#include "bank_app.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/testkit/test_cluster.hpp"
#include "tier.hpp"

namespace bank {

using namespace bulwark::testkit;
using bulwark::test::sized;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

/// The parameter is the number of partitions.
class with_partitions : public testing::TestWithParam<std::uint32_t> {};

/// Three nodes, of which the last has a wrong clock: a day behind with partitions, and a day ahead without.
struct skewed_cluster : test_cluster {
  skewed_cluster(const application& app, const test_cluster_options& options)
      : test_cluster{3, app, options} {
    skew_clock(3, options.partitions > 0 ? -25h : 25h);
  }
};

/// Every other seed has a few faults that last longer than any lease or timeout, and the rest many short
/// ones.
inline fault_options short_or_long_faults() {
  if (random_source{}() % 2 == 0) return {};
  return {.count_max = 3, .length_max = 25s};
}

inline account look_at(test_cluster& cluster, const std::string& key) {
  return cluster.await_with_retries(
      [&](const services& names) { return ask(account_of(names, key), 10s, look{}); });
}

/// Returns the outcome and the text of the future's error on node 1.
template <class T>
std::string error_of(test_cluster& cluster, const later<T>& future) {
  const auto result = cluster.node(1).try_await(future);
  if (result) return "no error";
  return to_string(outcome_of(result.error())) + (": " + error_sentence(result.error()));
}

/// Sends the request that a command would send.
inline nlohmann::json ask_admin(test_cluster& cluster, const std::string& service,
                                const nlohmann::json& request = {}) {
  return nlohmann::json::parse(cluster.await_with_retries([&](const services& names) {
    return ask<std::string>(names.router(service + "-admin"), 10s, request.dump());
  }));
}

inline void expect_no_locks_or_messages(test_cluster& cluster) {
  const auto nothing = nlohmann::json::parse(R"({"in_doubt": [], "outboxes": []})");
  for (int attempt = 0; attempt < 300 && ask_admin(cluster, "transaction") != nothing; ++attempt)
    cluster.advance(200ms);
  EXPECT_EQ(ask_admin(cluster, "transaction"), nothing);
}

inline std::vector<std::string> job_ids(test_cluster& cluster) {
  std::vector<std::string> ids;
  for (const auto& job : cluster
                             .await_with_retries([](const services& names) {
                               return job_queue{names}.list({.count_max = 1000});
                             })
                             .jobs)
    ids.push_back(job.id);
  return ids;
}

inline std::string warnings_of(const test_node& node) {
  std::string texts;
  for (const auto& warning : node.warnings()) texts += warning.text + '\n';
  return texts;
}

inline application with_immediate_takeover() {
  auto app = bank_application();
  app.parts.front() = keyed_service("account", banking, {.takeover = key_takeover::at_once});
  return app;
}

using order_function = std::function<int(workflow&, const order&)>;

inline application workflow_application(const order_function& function,
                                        const workflow_storage_options& storage = {}) {
  auto app = bank_application();
  app.parts.push_back(durable_workflows({workflow_for<order, approval>(function)}, storage));
  app.parts.push_back(http_front({offer_workflow<order, approval>()}));
  return app;
}

}  // namespace bank
