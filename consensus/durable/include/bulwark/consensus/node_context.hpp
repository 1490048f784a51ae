// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <caf/actor.hpp>
#include <cstdint>
#include <functional>
#include <memory>

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/consensus/core/lease_table.hpp"
#include "bulwark/consensus/core/schema_store.hpp"
#include "bulwark/supervision/services.hpp"

namespace bulwark::consensus {

BULWARK_FIELDS(holder)
BULWARK_FIELDS(lease_table)
BULWARK_FIELDS(schema_store)

/// Gives job runners and key hosts access to their node. A test in virtual time can build its own context.
struct node_context {
  std::uint32_t node = 1;
  caf::actor state{};  ///< The actor that serves commands and queries of the replicated state.
  std::function<bool()> is_draining = [] { return false; };
  /// See services::hold_drain().
  std::function<std::shared_ptr<const void>()> hold_drain = [] { return nullptr; };
  /// All lease holders of a process share this flag. It is true while one of them runs a suspect. See
  /// crash_policy.hpp.
  std::shared_ptr<std::atomic<bool>> runs_suspect = std::make_shared<std::atomic<bool>>();
  /// Finds this node's host of another keyed service, or returns null.
  std::function<caf::actor(const std::string& service)> find_key_host = [](const std::string&) {
    return caf::actor{};
  };
  /// Finds the table and this node's runner of the job queue with this state name. The table is null if there
  /// is none.
  std::function<std::pair<caf::actor, caf::actor>(const std::string& state)> find_job_queue =
      [](const std::string&) { return std::pair<caf::actor, caf::actor>{}; };
  bool runs_workflows = false;  ///< This selects the warnings of a job runner.
  caf::actor topic_broker{};    ///< This is null if the application has no topics.
};
using node_ties = node_context;  ///< Release 0.2.0 used this name.

/// Returns the name in services::local() of the runner of the job queue with this state name.
[[nodiscard]] inline std::string runner_name_of(const std::string& state) { return state + "/runner"; }

/// Returns the context for the replicated state named `state`. Throws std::invalid_argument if the node has
/// no such state.
[[nodiscard]] node_context ties_of(const services& names, const std::string& state);

}  // namespace bulwark::consensus
