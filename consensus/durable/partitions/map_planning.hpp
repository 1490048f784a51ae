// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "partitions/partition_context.hpp"
#include "placement/planner.hpp"

namespace bulwark::consensus::partitions {

/// Describes the nodes to the planner. Those that do not report count as down.
[[nodiscard]] placement::cluster_view current_view(const partition_context& context);

/// Creates the map unless there is one. It fails with an explanation while some node cannot take part.
[[nodiscard]] later<done> create_map(const context_ptr& context, const partition_request& request);
/// Lets the partitions split until there are `count` for keys. It does nothing if there are more already.
[[nodiscard]] later<done> grow_map(const context_ptr& context, std::uint32_t count);

/// Measures how long nodes and partitions have been down, and asks the planner. Each leader of the root group
/// starts with a new one.
class map_planner {
 public:
  explicit map_planner(instant now) : started_at_{now} {}

  [[nodiscard]] std::optional<placement::map_command> next(const partition_context& context, instant now);

 private:
  instant started_at_;
  std::map<node_id, instant> last_heard_;
  std::map<std::uint32_t, instant> last_led_;
};

}  // namespace bulwark::consensus::partitions
