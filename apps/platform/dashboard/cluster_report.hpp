// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <nlohmann/json.hpp>
#include <string>

#include "bulwark/node/node_status.hpp"
#include "bulwark/supervision/core/membership_group.hpp"

/// What the glances at all nodes come to. Pure. A glance stands under its node's name, and may be anything:
/// null if that has not answered, or of another release.
namespace bulwark::node {

using node_hosts = std::map<std::uint32_t, std::string>;

/// `group` may be null. What else `glances` holds is passed on.
[[nodiscard]] nlohmann::json look_json(const node_facts& own, const node_hosts& hosts,
                                       const membership_group* group, nlohmann::json glances);

/// The node that is to do `drain` or `move_leader` for `node`. Throws cluster::failure if none should.
[[nodiscard]] std::uint32_t carrier_of(const std::string& verb, const std::string& node,
                                       const node_hosts& hosts, const nlohmann::json& glances);

}  // namespace bulwark::node
