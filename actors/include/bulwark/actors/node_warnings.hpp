// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <mutex>
#include <string>
#include <vector>

namespace bulwark {

enum class warning_level {
  note,     ///< worth knowing; the node is well
  problem,  ///< the node is not well: `status` says so with its exit code, too
};

/// What a node cannot do while a warning holds. Each bars those before it as well.
enum class warning_bar { nothing, leading, voting, starting };

/// Something that whoever looks after a node should know, for as long as it holds.
struct node_warning {
  std::string about;  ///< a word per subject, such as "disk" or "certificate"; a label of the metrics
  warning_level level = warning_level::problem;
  std::string
      text;  ///< a clause without a full stop, which names the cause and, if there is one, the way out
  warning_bar bars = warning_bar::nothing;

  friend bool operator==(const node_warning&, const node_warning&) = default;
};

/// What is wrong with a node at the moment. Its `status`, metrics and JSON show it; the log is left to those
/// who warn. For any thread.
class node_warnings {
 public:
  /// Replaces what was said about the same subject. Returns whether that is news, and thus worth a line in
  /// the log.
  bool warn(node_warning what);
  /// Returns whether there was a warning.
  bool clear(const std::string& about);
  /// In the order of their subjects.
  [[nodiscard]] std::vector<node_warning> all() const;

 private:
  mutable std::mutex mutex_;
  std::map<std::string, node_warning> warnings_;
};

/// Those of this process: disks, certificates and logs belong to all that runs in it.
node_warnings& process_warnings();

}  // namespace bulwark
