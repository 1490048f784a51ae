// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/consensus/keyed_service.hpp"

namespace bulwark::consensus::keys {

/// Holds the conditions of a keyed service that an operator should know about.
struct key_status {
  table_usage usage{};
  bool keeps_old_default = false;
  std::string schema_problem{};  ///< Why a key has recently failed to load or to change.
  bool awaits_version_2 = false;
  std::string outbox_problem{};  ///< Why a message keeps failing.
  bool is_on_disk = false;
};

/// Shows the service's conditions in `status`, the log and the metrics.
/// They combine those of all its hosts on this node. An empty `status` removes the host.
void publish_status(const keyed_kind& service, caf::actor_id host, const std::optional<key_status>& status);

}  // namespace bulwark::consensus::keys
