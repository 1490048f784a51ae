// SPDX-License-Identifier: BSD-3-Clause
#include "schedule_admin.hpp"

#include <map>

#include "admin/job_admin_service_name.hpp"
#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/consensus/finalized_feature.hpp"
#include "bulwark/consensus/status_notes.hpp"
#include "schedule_messages.hpp"

namespace bulwark::scheduling {

namespace {

using control::schedule_verb;

constexpr std::int64_t backfill_runs_max = 10'000;

struct schedule_request {
  std::string action = "list";
  std::string name{};
  bool is_forced = false;
  bool is_confirmed = false;
  std::chrono::sys_seconds from{};
  std::chrono::sys_seconds to{};
};
BULWARK_FIELDS(schedule_request)

later<std::vector<schedule_record>> check_schedules(const services& names,
                                                    const std::vector<schedule>& declared) {
  std::vector<later<schedule_record>> checks;
  checks.reserve(declared.size());
  for (const auto& entry : declared)
    checks.push_back(
        ask(names.keyed(schedule_service)[entry.name], admin_timeout, check_schedule{}).reads_only().retry());
  return when_all(std::move(checks));
}

json_value describe_schedules(const std::vector<schedule>& declared,
                              const std::vector<schedule_record>& records) {
  json_value::list rows;
  for (std::size_t index = 0; index < declared.size(); ++index) {
    const auto& entry = declared[index];
    auto record = records[index];
    const cron times{entry.cron, entry.time_zone};
    adopt_definition(record, times, unix_seconds());
    json_value::list upcoming;
    for (auto time = record.next; upcoming.size() < 5; time = times.next_after(time))
      upcoming.push_back({times.local_text(time)});
    rows.push_back({json_value::object{
        {"name", {entry.name}},
        {"cron", {entry.cron}},
        {"time_zone", {entry.time_zone}},
        {"kind", {entry.action.kind}},
        {"next", upcoming.front()},
        {"upcoming", {upcoming}},
        {"fired", {record.fired}},
        {"skipped", {record.skipped}},
        {"last_id",
         record.latest_run() == 0 ? json_value{} : json_value{run_id(entry.name, record.latest_run())}},
        {"starts", {std::string{entry.action.is_workflow ? "workflow" : "job"}}},
        {"state", {std::string{record.is_paused ? "paused" : "active"}}},
        {"backfills_until", json_time(1000 * record.backfill_until)},
        {"problem", record.problem.empty() ? json_value{} : json_value{record.problem}}}});
  }
  return {json_value::object{{"schedules", {std::move(rows)}}}};
}

std::vector<metric_sample> measure_schedules(const std::vector<schedule>& declared,
                                             const std::vector<schedule_record>& records) {
  std::vector<metric_sample> samples;
  std::string warning;
  for (std::size_t index = 0; index < declared.size(); ++index) {
    if (const auto& problem = records[index].problem; !problem.empty())
      warning = one_line(start_failure_text(declared[index].name, problem));
    const auto add = [&](const char* name, const char* help, auto value) {
      samples.push_back({name, help, "schedule", declared[index].name, static_cast<double>(value)});
    };
    add("bulwark_schedule_fired_total", "Times at which the schedule has started a run.",
        records[index].fired);
    add("bulwark_schedule_skipped_total",
        "Times that were skipped because they were missed, overlapped or paused.", records[index].skipped);
    add("bulwark_schedule_paused", "Whether an operator has paused the schedule.", records[index].is_paused);
    add("bulwark_schedule_next_timestamp_seconds", "The schedule's next time.", records[index].next);
  }
  consensus::set_status("failing-schedule", warning);
  return samples;
}

later<std::int64_t> steer(const services& names, const std::string& name,
                          const control::steer_schedule& message) {
  return consensus::require_finalized("changing a schedule by command").then([=] {
    return ask(names.keyed(schedule_service)[name], admin_timeout, message).retry();
  });
}

/// Without a confirmation, it only counts the runs.
later<json_value> backfill(const services& names, const schedule& declaration,
                           const schedule_request& request) {
  const auto from = request.from.time_since_epoch().count(), to = request.to.time_since_epoch().count();
  if (from < 1 || from > to) throw json_mismatch{"from", "expected a time after 1970 that is not after `to`"};
  if (to > unix_seconds()) throw json_mismatch{"to", "expected a time that has passed"};
  const cron times{declaration.cron, declaration.time_zone};
  std::int64_t runs = 0;
  for (auto time = times.next_after(from - 1); time <= to; time = times.next_after(time))
    if (++runs > backfill_runs_max)
      throw json_mismatch{"the range has more than 10000 times; backfill it in parts"};
  const auto report = [runs](std::int64_t changed) {
    return json_value{json_value::object{{"selected", {runs}}, {"changed", {changed}}}};
  };
  if (!request.is_confirmed || runs == 0) return report(0);
  return steer(names, declaration.name, {schedule_verb::backfill, from, to}).then(report);
}

later<json_value> administer_schedules(const services& names, const std::vector<schedule>& declared,
                                       const schedule_request& request) {
  if (request.action == "list")
    return check_schedules(names, declared).then(std::bind_front(describe_schedules, declared));
  const auto found = std::ranges::find(declared, request.name, &schedule::name);
  if (found == declared.end()) throw json_mismatch{"there is no schedule \"" + request.name + '"'};
  if (request.action == "backfill") return backfill(names, *found, request);
  if (request.action == "run")
    return steer(names, request.name,
                 {request.is_forced ? schedule_verb::run_despite_overlap : schedule_verb::run})
        .then([name = request.name](std::int64_t time) {
          return json_value{json_value::object{{"changed", as_json(1)}, {"id", {run_id(name, time)}}}};
        });
  const std::map<std::string, schedule_verb> verbs{{"pause", schedule_verb::pause},
                                                   {"resume", schedule_verb::resume},
                                                   {"cancel_backfill", schedule_verb::cancel_backfill}};
  if (!verbs.contains(request.action))
    throw json_mismatch{"action", "expected list, pause, resume, run, backfill or cancel_backfill"};
  return steer(names, request.name, {verbs.at(request.action)}).then([](std::int64_t changed) {
    return json_value{json_value::object{{"changed", {changed}}}};
  });
}

}  // namespace

admin_service schedule_admin(const std::vector<schedule>& declared) {
  const auto answer = [declared](const services& names, const json_value& body) {
    const bool is_empty = std::holds_alternative<std::monostate>(body.is);
    return administer_schedules(names, declared,
                                is_empty ? schedule_request{} : from_json<schedule_request>(body));
  };
  const auto measure = [declared](const services& names) {
    return check_schedules(names, declared).then(std::bind_front(measure_schedules, declared));
  };
  return {schedule_admin_name, answer, measure};
}

}  // namespace bulwark::scheduling
