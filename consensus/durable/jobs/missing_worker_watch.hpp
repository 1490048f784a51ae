// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "bulwark/actors/service_actor.hpp"

namespace bulwark::consensus::jobs {

/// Warns in `status` and in the log about kinds of jobs that no node runs, such as after a type was renamed.
/// A node does not know the workers of the others, so it looks for due jobs that nobody has started between
/// two checks. It is a member of the runner, and is used within that actor.
class missing_worker_watch {
 public:
  missing_worker_watch(std::set<std::string> own_kinds, bool runs_workflows)
      : own_kinds_{std::move(own_kinds)}, runs_workflows_{runs_workflows} {}

  /// Starts a check if one is due.
  void tick(service_actor& runner, const caf::actor& table);
  /// Withdraws the warning.
  void clear() const;

 private:
  /// Maps kinds with due jobs, none of which runs, to the number of their attempts that have ended.
  using idle_kinds = std::map<std::string, std::uint64_t>;

  void compare(idle_kinds current);

  const std::set<std::string> own_kinds_;
  const bool runs_workflows_;
  const char* const warning_key_ = runs_workflows_ ? "workflow workers" : "job workers";
  idle_kinds previous_;
  instant next_check_{};
};

}  // namespace bulwark::consensus::jobs
