// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/later.hpp"
#include "bulwark/consensus/key_control.hpp"
#include "bulwark/consensus/node_context.hpp"

/// Takes the entries of outboxes to their receivers.
namespace bulwark::consensus::keys {

[[nodiscard]] caf::expected<caf::actor> find_key(const node_context& node, const std::string& service,
                                                 const std::string& key);

/// Returns an error if this program lacks the part that one of the entries needs.
[[nodiscard]] caf::error check_transports(const node_context& node, const std::vector<outgoing>& entries);

/// `sender` is the scoped_name() of the sender's service and key. Several entries must be publications to one
/// topic.
later<done> transmit(const node_context& node, const std::string& sender,
                     const std::vector<outgoing>& entries, bool is_suspect);

}  // namespace bulwark::consensus::keys
