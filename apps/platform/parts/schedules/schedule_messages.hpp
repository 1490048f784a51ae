// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/actors/declared_messages.hpp"
#include "parts/admin_service.hpp"
#include "schedule_plan.hpp"

namespace bulwark::scheduling {

inline constexpr const char* schedule_service = "bulwark.schedules";

[[nodiscard]] inline std::int64_t unix_seconds() { return cluster_time().likely_ms / 1000; }

[[nodiscard]] inline std::string run_id(const std::string& name, std::int64_t time) {
  return name + '@' + std::get<std::string>(json_time(1000 * time).is);
}

[[nodiscard]] inline std::string start_failure_text(const std::string& name, const std::string& problem) {
  return "the schedule \"" + name + "\" cannot create the input of its run: " + problem;
}

/// Tells the key of a schedule that some node declares it.
struct check_schedule {
  using answer = schedule_record;
};

namespace control {

enum class schedule_verb : std::uint8_t {
  pause,
  resume,
  run,
  run_despite_overlap,
  backfill,
  cancel_backfill
};

/// This needs the newest cluster version.
struct steer_schedule {
  using answer = std::int64_t;  ///< The time of the run that was started, or else 1 if anything has changed.
  schedule_verb verb = schedule_verb::pause;
  std::int64_t from = 0;  ///< A backfill includes both ends.
  std::int64_t to = 0;
};

}  // namespace control

}  // namespace bulwark::scheduling

BULWARK_MESSAGES_UNREGISTERED(bulwark::scheduling, 190, schedule_record, check_schedule)
BULWARK_MESSAGES_UNREGISTERED(bulwark::scheduling::control, 172, steer_schedule)
