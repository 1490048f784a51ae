// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace bulwark {

enum class warning_level {
  note,     ///< The warning is informational, and the node is healthy.
  problem,  ///< The node is unhealthy, which `status` also reports in its exit code.
};

/// Says what a node cannot do while a warning is active. Each value includes those before it.
enum class warning_bar { nothing, leading, voting, starting };

/// Describes an ongoing condition that the operator of a node should know about.
struct node_warning {
  std::string about;  ///< A one-word subject, such as "disk" or "certificate". Metrics use it as a label.
  warning_level level = warning_level::problem;
  /// A clause without a full stop that names the cause and, if there is one, the remedy.
  std::string text;
  warning_bar bars = warning_bar::nothing;

  friend bool operator==(const node_warning&, const node_warning&) = default;
};

/// Holds the active warnings of a node, which appear in `status`, metrics and JSON. Callers do their own
/// logging. This class is thread-safe.
class node_warnings {
 public:
  /// Replaces the warning on the same subject. Returns whether it changed, and is therefore worth logging.
  bool warn(node_warning warning);
  /// Returns whether there was a warning.
  bool clear(const std::string& about);
  /// Returns the warnings, sorted by subject.
  [[nodiscard]] std::vector<node_warning> all() const;

 private:
  mutable std::mutex mutex_;
  std::map<std::string, node_warning> warnings_;
};

/// Returns the warnings of this process. Everything in a process shares its disks, certificates and logs.
node_warnings& process_warnings();

}  // namespace bulwark
