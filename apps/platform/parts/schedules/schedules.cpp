// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/schedules.hpp"

#include <map>

#include "admin/job_admin_service_name.hpp"
#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/consensus/keyed_service.hpp"
#include "bulwark/consensus/workflow_client.hpp"
#include "bulwark/jobs_command.hpp"
#include "parts/admin_service.hpp"
#include "schedule_plan.hpp"

namespace bulwark::scheduling {

/// Tells the key of a schedule that some node declares it.
struct check_schedule {
  using answer = schedule_record;
};

}  // namespace bulwark::scheduling

BULWARK_MESSAGES_UNREGISTERED(bulwark::scheduling, 190, schedule_record, check_schedule)

namespace bulwark {

namespace scheduling {
namespace {

constexpr const char* schedule_service = "bulwark.schedules";
constexpr const char* due_reminder = "due";
constexpr std::size_t schedule_name_bytes_max = 100;
constexpr std::size_t schedules_max = 256;
/// During a deploy, a schedule may be hosted by a node that does not declare it yet.
constexpr duration removal_delay = std::chrono::minutes{1};

bool declare_schedule_messages() {
  detail::add_message_schema<schedule_record>();
  return detail::declare_block<bulwark_messages>("bulwark's schedules");
}

[[maybe_unused]] const bool knows_schedule_messages = declare_schedule_messages();

struct parsed_schedule {
  schedule declaration;
  cron times;
};

using schedule_map = std::map<std::string, parsed_schedule>;
using schedule_actor = keyed_actor<schedule_record>;

std::shared_ptr<const schedule_map> parse_schedules(const services& names,
                                                    const std::vector<schedule>& declared) {
  if (declared.size() > schedules_max)
    throw std::invalid_argument{"there are too many schedules; expected at most 256"};
  auto parsed = std::make_shared<schedule_map>();
  for (const auto& entry : declared) try {
      if (entry.name.empty() || entry.name.size() > schedule_name_bytes_max)
        throw std::invalid_argument{"its name must have 1 to 100 bytes"};
      if (!entry.action.make_input)
        throw std::invalid_argument{"it has no action; use scheduled_job() or scheduled_workflow()"};
      if (entry.options.grace < duration::zero()) throw std::invalid_argument{"grace is below zero"};
      // These constructors throw if the application lacks the part.
      if (entry.action.is_workflow) {
        const workflow_client workflows{names};
      } else {
        const job_queue queue{names};
      }
      if (!parsed->emplace(entry.name, parsed_schedule{entry, {entry.cron, entry.time_zone}}).second)
        throw std::invalid_argument{"another schedule has the same name"};
    } catch (const std::invalid_argument& problem) {
      throw std::invalid_argument{"the schedule \"" + entry.name + "\" is invalid: " + problem.what()};
    }
  return parsed;
}

std::int64_t unix_seconds() { return cluster_time().likely_ms / 1000; }

std::string run_id(const std::string& name, std::int64_t time) {
  return name + '@' + std::get<std::string>(json_time(1000 * time).is);
}

later<bool> is_last_run_unfinished(const services& names, const schedule& declaration,
                                   const schedule_record& record) {
  if (record.last == 0 || declaration.options.overlap == overlapping_runs::allow ||
      record.last_is_workflow != declaration.action.is_workflow)
    return false;
  const auto id = run_id(declaration.name, record.last);
  const auto unless_expired = [](const caf::error& cause) -> later<bool> {
    if (cause == job_error::no_such_job || cause == workflow_error::no_such_workflow) return false;
    return cause;
  };
  if (record.last_is_workflow) {
    const workflow_client workflows{names};
    return when_all(workflows.status(id), workflows.dead_letters())
        .then([id](const workflow_record& run, const std::set<std::string>& dead_letters) {
          return !run.is_finished() && !dead_letters.contains(id);
        })
        .otherwise(unless_expired);
  }
  return job_queue{names}
      .find(id)
      .then([](const consensus::jobs::job& run) { return run.state < consensus::jobs::job_state::done; })
      .otherwise(unless_expired);
}

void start_run(schedule_actor* self, const services& names, const schedule_action& action,
               std::int64_t time) {
  const auto id = run_id(self->key(), time);
  const auto input = action.make_input(std::chrono::sys_seconds{std::chrono::seconds{time}});
  self->kept().last_is_workflow = action.is_workflow;
  if (action.is_workflow) {
    workflow_client{names}.start_packed_when_saved(self, id, action.kind, input);
  } else {
    self->add_to_outbox(detail::outgoing_job(self->home_system(), id, action.kind, input, {}));
  }
}

caf::behavior keep_undeclared_schedule(schedule_actor* self) {
  return handlers(
      self,
      [self](check_schedule) {
        if (std::exchange(self->kept().is_undeclared, false))
          self->remind(due_reminder, std::chrono::seconds{1});
        return self->kept();
      },
      [self](const reminder&) {
        if (std::exchange(self->kept().is_undeclared, true)) return self->erase();
        self->remind(due_reminder, removal_delay);
      });
}

caf::behavior keep_schedule(schedule_actor* self, const services& names,
                            const std::shared_ptr<const schedule_map>& all) {
  if (!all->contains(self->key())) return keep_undeclared_schedule(self);
  const auto* const own = &all->at(self->key());
  const auto adopt = [self, own] {
    auto& record = self->kept();
    const bool was_undeclared = std::exchange(record.is_undeclared, false);
    if (adopt_definition(record, own->times, unix_seconds()) || was_undeclared)
      self->set_alarm({due_reminder, 1000 * record.next});
  };
  return handlers(
      self,
      [=](check_schedule) {
        adopt();
        return self->kept();
      },
      [=](const reminder&) {
        adopt();
        return is_last_run_unfinished(names, own->declaration, self->kept()).then([=](bool is_busy) {
          const auto decision =
              decide_schedule(self->kept(), own->times, own->declaration.options, unix_seconds(), is_busy);
          if (decision.fire) start_run(self, names, own->declaration.action, *decision.fire);
          self->set_alarm({due_reminder, 1000 * decision.wake});
        });
      });
}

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
        {"last_id", record.last == 0 ? json_value{} : json_value{run_id(entry.name, record.last)}}}});
  }
  return {json_value::object{{"schedules", {std::move(rows)}}}};
}

std::vector<metric_sample> measure_schedules(const std::vector<schedule>& declared,
                                             const std::vector<schedule_record>& records) {
  std::vector<metric_sample> samples;
  for (std::size_t index = 0; index < declared.size(); ++index) {
    const auto add = [&](const char* name, const char* help, auto value) {
      samples.push_back({name, help, "schedule", declared[index].name, static_cast<double>(value)});
    };
    add("bulwark_schedule_fired_total", "Times at which the schedule has started a run.",
        records[index].fired);
    add("bulwark_schedule_skipped_total", "Times that were skipped because they were missed or overlapped.",
        records[index].skipped);
    add("bulwark_schedule_next_timestamp_seconds", "The schedule's next time.", records[index].next);
  }
  return samples;
}

}  // namespace
}  // namespace scheduling

application_part schedules(const std::vector<schedule>& declared) {
  using namespace scheduling;
  const auto make_kind = [declared](const services& names) {
    auto kind = keyed_kind_of(schedule_service, {.kills_process = false}, keep_schedule, names,
                              parse_schedules(names, declared));
    kind.needs_version_3 = true;
    kind.waits_for_outbox = true;  // Otherwise a run that is not yet submitted would look finished.
    return kind;
  };
  const auto answer = [declared](const services& names, const json_value&) {
    return check_schedules(names, declared).then(std::bind_front(describe_schedules, declared));
  };
  // These periodic checks also create new schedules and apply changed ones.
  const auto measure = [declared](const services& names) {
    return check_schedules(names, declared).then(std::bind_front(measure_schedules, declared));
  };
  return with_admin(consensus::keyed_part(schedule_service, make_kind),
                    {schedule_admin_name, answer, measure},
                    {"schedules", "Show the schedules with their next times", run_schedules_command});
}

}  // namespace bulwark
