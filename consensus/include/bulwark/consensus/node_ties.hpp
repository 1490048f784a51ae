// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <cstdint>
#include <functional>
#include <memory>

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/consensus/core/roll_call.hpp"
#include "bulwark/supervision/services.hpp"

namespace bulwark::consensus {

BULWARK_FIELDS(holder)
BULWARK_FIELDS(roll_call)

/// What the runner of jobs and the host of keys need of their node. A test in virtual time makes its own.
struct node_ties {
  std::uint32_t node = 1;
  caf::actor state{};  ///< answers for the replicated state
  std::function<bool()> is_draining = [] { return false; };
  /// See services::hold_drain().
  std::function<std::shared_ptr<const void>()> hold_drain = [] { return nullptr; };
};

/// Throws std::invalid_argument if the node has no replicated state of this name.
[[nodiscard]] node_ties ties_of(const services& names, const std::string& state);

}  // namespace bulwark::consensus
