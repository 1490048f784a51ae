// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "arbiter_messages.hpp"
#include "partitions/partition_directory.hpp"

namespace bulwark::consensus::keys {

struct offered_key {
  caf::actor handle;
  std::string service;
  commit_offer offer;
};

/// Asks the writer to apply the offers of a transaction, and then to tell their keys.
struct commit_request {
  /// If this is false, nothing was applied or ever will be, and the offers are still open.
  using answer = bool;

  std::uint32_t group = 0;  ///< A partition, or root_index.
  attempt_id attempt{};
  std::vector<offered_key> keys{};
  instant deadline{};
};

/// Spawns the actor through which a node writes to its key tables from version 7 on. For each group, it makes
/// one joint command of the exchanges that are waiting, and one of the commits.
[[nodiscard]] caf::actor spawn_group_writer(caf::actor_system& system,
                                            std::shared_ptr<partitions::partition_directory> directory);

/// Returns a handle that answers exchanges as the table does, and adds the guard.
[[nodiscard]] caf::actor table_behind_writer(const caf::actor& writer, std::uint32_t group,
                                             const std::string& service);

}  // namespace bulwark::consensus::keys

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::commit_request)
