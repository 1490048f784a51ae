// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/parts/schedule_options.hpp"
#include "cron.hpp"

namespace bulwark::scheduling {

/// It is stored, so fields may only be appended. Times are seconds since 1970.
struct schedule_record {
  std::string expression{};
  std::string time_zone{};
  std::int64_t next = 0;           ///< The earliest time that has been neither fired nor skipped.
  std::int64_t last = 0;           ///< The latest time that has been fired.
  std::int64_t last_fired_at = 0;  ///< The times up to this one had passed when the current backlog began.
  bool last_is_workflow = false;
  std::uint64_t fired = 0;
  std::uint64_t skipped = 0;
  bool is_undeclared = false;  ///< Its host does not declare it, and no other node has mentioned it since.

  // Version 2. These keep their defaults until the upgrade is finalized.
  bool is_paused = false;
  std::int64_t extra_run = 0;       ///< The time of the latest run, if an operator has asked for it, or 0.
  std::int64_t backfill_after = 0;  ///< A backfill fires the times after this one, up to backfill_until.
  std::int64_t backfill_until = 0;  ///< This is 0 unless a backfill is in progress.
  std::vector<std::int64_t> overlapped_runs{};  ///< These may have been unfinished when a run was forced.
  std::string problem{};                        ///< Why the last run could not be started.

  /// Returns the time in the ID of the run that was started last, or 0.
  [[nodiscard]] std::int64_t latest_run() const { return extra_run != 0 ? extra_run : last; }
};

struct schedule_decision {
  std::optional<std::int64_t> fire{};
  std::int64_t wake = 0;  ///< When to decide again.
};

/// Takes a new or changed definition, which has no times before `now`. A time that is due stays due if the
/// new definition has it, too. Returns whether anything has changed.
bool adopt_definition(schedule_record& record, const cron& times, std::int64_t now);

/// Skips the times that have passed during the pause, and ends it.
void end_pause(schedule_record& record, const cron& times, std::int64_t now);

/// Fires at most one time. Regular times go before those of a backfill. `is_busy` says whether the previous
/// run is unfinished.
[[nodiscard]] schedule_decision decide_schedule(schedule_record& record, const cron& times,
                                                const schedule_options& options, std::int64_t now,
                                                bool is_busy);

}  // namespace bulwark::scheduling
