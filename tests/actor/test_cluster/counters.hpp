// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/parts.hpp"
#include "bulwark/testkit/test_cluster.hpp"

namespace counters {
struct counter {
  int total = 0;
};
struct add {
  using answer = int;
  int amount = 0;
};
struct assign {
  using answer = int;
  int total = 0;
};
struct task {
  int amount = 0;
};
}  // namespace counters
BULWARK_MESSAGES(counters, 1000, counter, add, assign, task)

namespace counters {

using namespace bulwark;
using namespace bulwark::testkit;
using namespace std::chrono_literals;
using testing::HasSubstr;

inline caf::behavior counting(keyed_actor<counter>* self) {
  return handlers(
      self, [self](const add& request) { return self->kept().total += request.amount; },
      [self](const assign& request) { return self->kept().total = request.total; });
}

using add_handler = std::function<later<int>(service_actor*, const services&, const add&)>;

inline caf::behavior delegating(service_actor* self, const add_handler& handler, const services& names) {
  return handlers(self, [=](const add& request) { return handler(self, names, request); });
}

inline later<int> report_node(service_actor*, const services& names, const add&) {
  return static_cast<int>(names.node());
}

/// Has the keyed service "counter", and on each node an instance of "desk" with the given handler.
inline application counter_application(const add_handler& handler = report_node) {
  return {.parts = {keyed_service("counter", counting), service("desk", delegating, handler)}};
}

inline caf::actor counter_on(const test_node& node, const std::string& key = "a") {
  return node.services().keyed("counter")[key];
}

inline caf::expected<caf::actor> desk_on(const test_node& node) {
  return node.services().whereis("desk/" + std::to_string(node.id()));
}

inline int total_of(test_cluster& cluster, const std::string& key = "a") {
  return cluster.await_with_retries(
      [&](const services& names) { return ask(names.keyed("counter")[key], 10s, add{0}); });
}

struct counter_model {
  int total = 0;
  int apply(const add& request) { return total += request.amount; }
  bool operator==(const counter_model&) const = default;
};

/// Returns the message of the test_cluster_error that the function throws.
inline std::string error_from(const std::function<void()>& action) {
  try {
    action();
  } catch (const test_cluster_error& problem) {
    return problem.what();
  }
  return "nothing was thrown";
}

}  // namespace counters
