// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "bulwark/testkit/test_node.hpp"
#include "process/node_process.hpp"

namespace bulwark::testkit::detail {

/// Runs the test's calls in client actors, and fails those that time out or lose their node.
class client_calls {
 public:
  explicit client_calls(cluster_environment& environment) : environment_{environment} {}

  void start(node_process& process, const std::shared_ptr<call_record>& record, client_task task);
  void fail_all_on(const node_process& process);
  [[nodiscard]] std::size_t pending() const { return pending_.size(); }

  std::function<void()> on_start;  ///< Random faults use this to strike while a call is in progress.

 private:
  struct pending_call {
    const node_process* process;
    std::shared_ptr<call_record> record;
    caf::actor client{};
  };

  /// Both do nothing if the call has already finished.
  void finish(std::uint64_t call);
  void fail(std::uint64_t call, const caf::error& error);

  cluster_environment& environment_;
  std::uint64_t sequence_ = 0;
  std::map<std::uint64_t, pending_call> pending_;
};

}  // namespace bulwark::testkit::detail
