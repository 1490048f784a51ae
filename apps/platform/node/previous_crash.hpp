// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>

#include "bulwark/actors/core/event.hpp"

namespace bulwark::node {

/// Tells the operator why the previous process of this node has crashed.
class previous_crash {
 public:
  /// Returns the file for crash_report_options::file.
  [[nodiscard]] static std::filesystem::path record_in(const std::filesystem::path& data) {
    return data / "crash";
  }

  explicit previous_crash(std::filesystem::path data);

  /// Call this periodically, because a node may restart before the report is complete.
  void check(instant now, const event_sink& sink);

 private:
  const std::filesystem::path data_;
  bool is_pending_ = false;
  instant noted_until_ = instant::max();
};

}  // namespace bulwark::node
