// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <filesystem>
#include <nlohmann/json_fwd.hpp>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::node {

/// Measures memory, disk space and fsync time, for the field "resources" of the status.
[[nodiscard]] nlohmann::json resources_json(const std::filesystem::path& data);

/// Warns when memory nears a limit, or when fsync is slow. The log itself warns about disk space.
class resource_watch {
 public:
  /// From now on, the process refuses to grow near its memory limit.
  resource_watch();

  /// Call it about once a second.
  void check(instant now);

 private:
  std::uint64_t syncs_ = 0;
  duration sync_time_{};
  instant slow_until_{};
};

}  // namespace bulwark::node
