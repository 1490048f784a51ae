// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <mutex>
#include <optional>
#include <string>

#include "bulwark/actors/core/event.hpp"

namespace bulwark::node {

/// Tracks the root cause of the failures in a node's supervision tree, to report it if the node exits. It is
/// thread-safe.
class end_cause {
 public:
  void note(const supervision_event& event);

  struct failure {
    std::string path;  ///< This is the path of the failed child.
    exit_status reason;

    /// Returns a text such as "consensus/log: …/0000000001.log: Permission denied".
    [[nodiscard]] std::string text() const;
    /// Returns true if a restart will not help until an operator fixes the cause.
    [[nodiscard]] bool is_lasting() const;
  };
  [[nodiscard]] std::optional<failure> latest() const;

 private:
  mutable std::mutex mutex_;
  std::optional<failure> latest_;
};

/// Returns the instance for this process.
end_cause& process_end_cause();

}  // namespace bulwark::node
