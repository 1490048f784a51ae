// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <vector>

#include "bulwark/consensus/application_part.hpp"
#include "bulwark/consensus/job_kind.hpp"
#include "bulwark/parts/schedule_options.hpp"

namespace bulwark {

/// Says what a schedule starts. Create it with scheduled_job() or scheduled_workflow().
struct schedule_action {
  bool is_workflow = false;
  std::string kind;
  std::function<packed(std::chrono::sys_seconds)> make_input;
};

/// Starts a job or a workflow at the times of a cron expression; see docs/schedules.md.
struct schedule {
  std::string name;  ///< The ID of each run is this name, "@", and the run's time in UTC.
  std::string cron;
  std::string time_zone;  ///< An IANA name such as "Europe/Berlin" or "UTC".
  schedule_action action;
  schedule_options options{};
};

/// `input` is the job, or a function that creates it from the run's `std::chrono::sys_seconds`.
template <class Input>
[[nodiscard]] schedule_action scheduled_job(Input input) {
  using std::chrono::sys_seconds;
  if constexpr (std::is_invocable_v<const Input&, sys_seconds>) {
    return {false, detail::job_kind_name<std::invoke_result_t<const Input&, sys_seconds>>(),
            [make = std::move(input)](sys_seconds time) { return pack(make(time)); }};
  } else {
    return scheduled_job([value = std::move(input)](sys_seconds) { return value; });
  }
}

/// Works like scheduled_job(), but starts a workflow.
template <class Input>
[[nodiscard]] schedule_action scheduled_workflow(Input input) {
  auto action = scheduled_job(std::move(input));
  action.is_workflow = true;
  return action;
}

/// Starts jobs or workflows at the times of cron expressions, once per cluster, and adds the command
/// `schedules`. An application has at most one such part. A node does not start if a schedule is invalid. See
/// docs/schedules.md.
///
///     schedules({{"nightly", "30 2 * * *", "Europe/Berlin", scheduled_job(report{})}})
[[nodiscard]] application_part schedules(const std::vector<schedule>& declared);

}  // namespace bulwark
