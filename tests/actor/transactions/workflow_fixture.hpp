// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bank_cluster.hpp"

namespace bank {

/// A test deploys the code of its workflow by assigning to `code`.
struct workflow_fixture : with_partitions {
  order_function code;
  std::vector<std::string> effects;
  skewed_cluster cluster{
      workflow_application([this](workflow& flow, const order& input) { return code(flow, input); }),
      {.partitions = GetParam()}};
  const test_node node = cluster.node(1);
  const workflow_client client{node.services()};

  void act(workflow& flow, const std::string& name, const step_options& options = {}) {
    flow.step(
        name, [&] { effects.push_back(name); }, options);
  }
  void start(int number = 1, const std::string& id = "w") { node.await(client.start(id, order{number})); }
  void approve(int value = 0) { node.await(client.signal("w", approval{value})); }
  int result(const std::string& id = "w") { return node.await(client.result<order>(id, 50s)); }
  workflow_record status(duration wait = 1s, const std::string& id = "w") {
    return node.await(client.status(id, wait));
  }
};

}  // namespace bank
