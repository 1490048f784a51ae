// SPDX-License-Identifier: BSD-3-Clause
#include "schedule_plan.hpp"

#include <algorithm>
#include <utility>

namespace bulwark::scheduling {

bool adopt_definition(schedule_record& record, const cron& times, std::int64_t now) {
  if (record.expression == times.expression && record.time_zone == times.time_zone) return false;
  const bool stays_due =
      record.next != 0 && record.next <= now && times.next_after(record.next - 1) == record.next;
  if (!stays_due) record.next = times.next_after(std::max(now, record.last));
  record.expression = times.expression;
  record.time_zone = times.time_zone;
  return true;
}

void end_pause(schedule_record& record, const cron& times, std::int64_t now) {
  if (std::exchange(record.is_paused, false) && record.next <= now) record.next = times.next_after(now);
}

namespace {

schedule_decision decide_regular_time(schedule_record& record, const cron& times,
                                      const schedule_options& options, std::int64_t now, bool is_busy) {
  // The limit keeps a turn short after a long outage.
  for (int left = 10'000; left > 0 && record.next <= now; --left) {
    const auto due = record.next;
    const auto following = times.next_after(due);
    const bool is_missed = std::chrono::seconds{now - due} > options.grace;
    const bool is_dropped =
        record.is_paused || (is_missed && (options.missed == missed_runs::skip ||
                                           (options.missed == missed_runs::run_latest && following <= now)));
    const bool overlaps = is_busy && options.overlap != overlapping_runs::allow;
    if (!is_dropped && !overlaps) {
      record.next = following;
      record.last = due;
      // Unless all times must fire, those that come while a backlog is worked off do not extend it.
      if (due > record.last_fired_at || options.missed == missed_runs::run_all) record.last_fired_at = now;
      record.extra_run = 0;
      ++record.fired;
      return {due, following};
    }
    // It was not the unfinished run that kept a missed time from firing, or one that had passed when that run
    // started. So these wait for it, and a backfill displaces no regular time either.
    const bool is_backfilling = record.backfill_until != 0 && record.extra_run != 0;
    const bool is_backlog = is_missed || due <= record.last_fired_at || is_backfilling;
    if (!is_dropped && (options.overlap == overlapping_runs::wait || is_backlog)) return {.wake = now + 1};
    record.next = following;
    ++record.skipped;
  }
  return {.wake = record.next};
}

}  // namespace

schedule_decision decide_schedule(schedule_record& record, const cron& times, const schedule_options& options,
                                  std::int64_t now, bool is_busy) {
  if (!is_busy) record.overlapped_runs.clear();
  auto decision = decide_regular_time(record, times, options, now, is_busy);
  if (record.backfill_until == 0) return decision;
  if (decision.fire || (is_busy && options.overlap != overlapping_runs::allow)) {
    decision.wake = std::min(decision.wake, now + 1);
    return decision;
  }
  const auto due = times.next_after(record.backfill_after);
  if (due > record.backfill_until) {
    record.backfill_after = record.backfill_until = 0;
    return decision;
  }
  record.backfill_after = record.extra_run = due;
  ++record.fired;
  return {due, now};
}

}  // namespace bulwark::scheduling
