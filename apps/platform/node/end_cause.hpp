// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <mutex>
#include <optional>
#include <string>

#include "bulwark/actors/core/event.hpp"

namespace bulwark::node {

/// What a node fails of, should it end now: of the failures in its tree the one that the others go back to.
/// Thread-safe.
class end_cause {
 public:
  void note(const supervision_event& event);

  struct failure {
    std::string path;  ///< of the child
    exit_status reason;

    /// "consensus/log: …/0000000001.log: Permission denied"
    [[nodiscard]] std::string text() const;
    /// To start the process again does not help until somebody has changed something.
    [[nodiscard]] bool is_lasting() const;
  };
  [[nodiscard]] std::optional<failure> latest() const;

 private:
  mutable std::mutex mutex_;
  std::optional<failure> latest_;
};

/// That of this process.
end_cause& process_end_cause();

}  // namespace bulwark::node
