// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <filesystem>

namespace bulwark::node {

/// Tells a new process how often its predecessors have crashed, so that a node in a crash loop gets a
/// probation.
///
/// The file `starts` in the data directory lists when the processes since the last orderly stop have started.
/// It is only a hint, so it is not synced, and errors are ignored.
class crash_history {
 public:
  /// Reports the recent crashes to node_health, and adds this start.
  crash_history(const std::filesystem::path& data, std::uint32_t node);

  void on_orderly_stop() const;

 private:
  std::filesystem::path file_;
};

}  // namespace bulwark::node
