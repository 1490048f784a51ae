// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/testkit/manual_scheduler.hpp"

#include <caf/all.hpp>
#include <caf/scheduler/test_coordinator.hpp>

namespace bulwark::testkit {

namespace {

caf::scheduler::test_coordinator& coordinator_of(caf::actor_system* system) {
  return dynamic_cast<caf::scheduler::test_coordinator&>(system->scheduler());
}

}  // namespace

void manual_scheduler::use_for(caf::actor_system_config& config) {
  config.set("scheduler.policy", caf::atom("testing"));
}

std::deque<caf::resumable*>& manual_scheduler::jobs() const { return coordinator_of(system_).jobs; }
bool manual_scheduler::run_once() const { return coordinator_of(system_).try_run_once(); }
instant& manual_scheduler::time() const { return coordinator_of(system_).clock().current_time; }

std::optional<instant> manual_scheduler::next_timer() const {
  const auto& timers = coordinator_of(system_).clock().schedule();
  return timers.empty() ? std::nullopt : std::optional{timers.begin()->first};
}

void manual_scheduler::ring() const { coordinator_of(system_).clock().advance_time({}); }

}  // namespace bulwark::testkit
