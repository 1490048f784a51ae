// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <nlohmann/json.hpp>
#include <string>

#include "enrollment_context.hpp"

/// What the port for administration does beyond the control socket; docs/control-sockets.md has the fields.
/// All block, and throw std::exception for a request that makes no sense.
namespace bulwark::node {

/// `do` is `join` or `login`, of somebody who shows `secret` and holds `key`. Null if that is not let in.
[[nodiscard]] nlohmann::json admit(const enrollment_context& parts, const nlohmann::json& what,
                                   const std::string& secret, const std::string& key);

/// Of somebody who may. Null if it is one for the control socket.
[[nodiscard]] nlohmann::json answer_admin(const enrollment_context& parts, const nlohmann::json& what);

[[nodiscard]] nlohmann::json without_quorum();

/// The invitations are known as of now, unless there is no quorum.
bool catch_up(const enrollment_context& parts);

}  // namespace bulwark::node
