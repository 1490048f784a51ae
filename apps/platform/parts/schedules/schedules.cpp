// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/schedules.hpp"

#include <map>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/keyed_service.hpp"
#include "bulwark/consensus/workflow_client.hpp"
#include "bulwark/jobs_command.hpp"
#include "schedule_admin.hpp"
#include "schedule_messages.hpp"

namespace bulwark {

namespace scheduling {
namespace {

constexpr const char* due_reminder = "due";
constexpr std::size_t schedule_name_bytes_max = 100;
constexpr std::size_t schedules_max = 256;
constexpr std::size_t overlapped_runs_max = 16;
constexpr duration start_retry_delay = std::chrono::seconds{10};
/// During a deploy, a schedule may be hosted by a node that does not declare it yet.
constexpr duration removal_delay = std::chrono::minutes{1};

bool declare_schedule_messages() {
  detail::add_message_schema<schedule_record>();
  return detail::declare_block<bulwark_messages>("bulwark's schedules") &&
         detail::declare_block<control::bulwark_messages>("bulwark's commands for schedules");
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

later<bool> is_run_unfinished(const services& names, const std::string& id, bool is_workflow) {
  const auto unless_expired = [](const caf::error& cause) -> later<bool> {
    if (cause == job_error::no_such_job || cause == workflow_error::no_such_workflow) return false;
    return cause;
  };
  if (is_workflow) {
    const workflow_client workflows{names};
    return when_all(workflows.status(id), workflows.dead_letters())
        .then([id](const workflow_record& run, const std::set<std::string>& dead_letters) {
          const bool has_dead_call =
              run.state == workflow_state::paused &&
              std::ranges::any_of(run.journal, &consensus::workflows::journal_entry::is_dead_letter);
          return !run.is_finished() && !has_dead_call && !dead_letters.contains(id);
        })
        .otherwise(unless_expired);
  }
  return job_queue{names}
      .find(id)
      .then([](const consensus::jobs::job& run) { return run.state < consensus::jobs::job_state::done; })
      .otherwise(unless_expired);
}

/// Yields the times of the runs that keep another one from starting.
later<std::vector<std::int64_t>> find_unfinished_runs(const services& names, const schedule& declaration,
                                                      const schedule_record& record) {
  std::vector<std::int64_t> times;
  if (record.latest_run() == 0 || declaration.options.overlap == overlapping_runs::allow ||
      record.last_is_workflow != declaration.action.is_workflow)
    return times;
  times = record.overlapped_runs;
  times.push_back(record.latest_run());
  std::vector<later<bool>> checks;
  checks.reserve(times.size());
  for (const auto time : times)
    checks.push_back(is_run_unfinished(names, run_id(declaration.name, time), record.last_is_workflow));
  return when_all(std::move(checks)).then([times](const std::vector<bool>& is_unfinished) {
    std::vector<std::int64_t> unfinished;
    for (std::size_t index = 0; index < times.size(); ++index)
      if (is_unfinished[index]) unfinished.push_back(times[index]);
    return unfinished;
  });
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

/// The input comes from the application. If that throws, the time stays due.
void fire_due_time(schedule_actor* self, const services& names, const parsed_schedule& own, bool is_busy) {
  auto& record = self->kept();
  const auto before = record;
  const auto decision = decide_schedule(record, own.times, own.declaration.options, unix_seconds(), is_busy);
  try {
    if (decision.fire) start_run(self, names, own.declaration.action, *decision.fire);
    record.problem.clear();
    self->set_alarm({due_reminder, 1000 * decision.wake});
  } catch (const std::exception& cause) {
    record = before;
    const auto problem = consensus::workflows::shortened(cause.what());
    if (consensus::is_upgrade_finalized()) record.problem = problem;
    complain("schedule " + self->key(), start_failure_text(self->key(), problem));
    self->remind(due_reminder, start_retry_delay);
  }
}

later<std::int64_t> run_now(schedule_actor* self, const services& names, const schedule& declaration,
                            bool may_overlap) {
  const auto start = [=, &declaration](const std::vector<std::int64_t>& unfinished) -> later<std::int64_t> {
    auto& record = self->kept();
    const auto refusal = [self](std::int64_t time, const char* cause) {
      return caf::make_error(caf::sec::invalid_argument, "the run " + run_id(self->key(), time) + cause);
    };
    const auto now = unix_seconds();
    if (!unfinished.empty() && !may_overlap)
      return refusal(unfinished.back(), " is unfinished; add --force to start another");
    if (unfinished.size() > overlapped_runs_max)
      return refusal(unfinished.back(), " and 16 others are unfinished");
    if (record.latest_run() == now) return refusal(now, " has just been started; try again in a second");
    try {
      start_run(self, names, declaration.action, now);
    } catch (const std::exception& cause) {
      return caf::make_error(caf::sec::invalid_argument, start_failure_text(self->key(), cause.what()));
    }
    record.overlapped_runs = unfinished;
    record.extra_run = now;
    ++record.fired;
    return now;
  };
  return find_unfinished_runs(names, declaration, self->kept()).then(start);
}

later<std::int64_t> steer_own_schedule(schedule_actor* self, const services& names,
                                       const parsed_schedule& own, const control::steer_schedule& request) {
  using control::schedule_verb;
  auto& record = self->kept();
  bool has_changed = true;
  switch (request.verb) {
    case schedule_verb::run:
    case schedule_verb::run_despite_overlap:
      return run_now(self, names, own.declaration, request.verb == schedule_verb::run_despite_overlap);
    case schedule_verb::pause: has_changed = !std::exchange(record.is_paused, true); break;
    case schedule_verb::resume:
      has_changed = record.is_paused;
      end_pause(record, own.times, unix_seconds());
      break;
    case schedule_verb::backfill:
      if (record.backfill_until != 0)
        return caf::make_error(
            caf::sec::invalid_argument,
            std::string{"a backfill is in progress; wait for it, or end it with --cancel"});
      record.backfill_after = request.from - 1;
      record.backfill_until = request.to;
      self->set_alarm({due_reminder, 1000 * unix_seconds()});
      break;
    case schedule_verb::cancel_backfill:
      has_changed = record.backfill_until != 0;
      record.backfill_after = record.backfill_until = 0;
      break;
  }
  return std::int64_t{has_changed};
}

caf::behavior keep_undeclared_schedule(schedule_actor* self) {
  return handlers(
      self,
      [self](check_schedule) {
        if (std::exchange(self->kept().is_undeclared, false))
          self->remind(due_reminder, std::chrono::seconds{1});
        return self->kept();
      },
      [](const control::steer_schedule&) -> later<std::int64_t> {
        return caf::make_error(
            service_error::not_handled,
            std::string{"the schedule's node does not declare it; finish the deploy first"});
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
      self->set_alarm({due_reminder, 1000 * (record.backfill_until != 0 ? unix_seconds() : record.next)});
  };
  return handlers(
      self,
      [=](check_schedule) {
        adopt();
        return self->kept();
      },
      [=](const control::steer_schedule& request) {
        adopt();
        return steer_own_schedule(self, names, *own, request);
      },
      [=](const reminder&) {
        adopt();
        return find_unfinished_runs(names, own->declaration, self->kept())
            .then([=](const std::vector<std::int64_t>& runs) {
              fire_due_time(self, names, *own, !runs.empty());
            });
      });
}

}  // namespace
}  // namespace scheduling

application_part schedules(const std::vector<schedule>& declared) {
  using namespace scheduling;
  const auto make_kind = [declared](const services& names) {
    auto kind = keyed_kind_of(schedule_service, {.takeover = key_takeover::at_once}, keep_schedule, names,
                              parse_schedules(names, declared));
    kind.needs_version_3 = true;
    kind.waits_for_outbox = true;  // Otherwise a run that is not yet submitted would look finished.
    return kind;
  };
  return with_admin(consensus::keyed_part(schedule_service, make_kind), schedule_admin(declared),
                    {"schedules", "Show, pause, resume, run or backfill schedules", run_schedules_command});
}

}  // namespace bulwark
