// SPDX-License-Identifier: BSD-3-Clause
#include <memory>
#include <set>
#include <stdexcept>
#include <utility>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/relay.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/job_kind.hpp"
#include "bulwark/supervision/actor_child.hpp"
#include "job_runner.hpp"
#include "lease/lease_holder.hpp"

namespace bulwark {

std::string job_options::validate() const {
  if (workers > 10'000) return "workers is " + std::to_string(workers) + "; expected at most 10000";
  if (tries == 0) return "tries is 0; expected 1 or more";
  if (time_limit <= duration::zero() || time_limit > std::chrono::hours{24 * 30})
    return "time_limit is out of range; expected above zero, and at most 30 days";
  if (keep < duration::zero()) return "keep is below zero";
  return delays.validate();
}

namespace consensus {

namespace {

using jobs::attempt_outcome;
using jobs::try_result;

try_result result_of(packed output) {
  if (output.size() <= jobs::value_bytes_max) return {attempt_outcome::succeeded, std::move(output)};
  return {attempt_outcome::failed_for_good,
          {},
          "its result takes " + std::to_string(output.size()) + " bytes; expected at most " +
              std::to_string(jobs::value_bytes_max)};
}

/// A function has no state that an exception could leave broken, so its worker need not end.
caf::behavior doing_jobs(service_actor* self, const std::shared_ptr<const job_kind>& kind) {
  const auto discard = make_relay(self->home_system(), [](const letter&) {});
  return handlers(self, [self, kind, discard](const jobs::try_order& order) -> later<try_result> {
    // Workers may block, so that is no event for the log. The metrics and the time limit are not affected.
    self->handler_watch().report_to(discard.address());
    const auto failed = [](const caf::error& why) {
      return try_result{attempt_outcome::failed, {}, error_sentence(why)};
    };
    try {
      return kind->work(order.input, order.at)
          .within(kind->options.time_limit)
          .then(result_of)
          .otherwise(failed);
    } catch (const job_refused& refusal) {
      return try_result{attempt_outcome::failed_for_good, {}, refusal.what()};
    } catch (...) {
      if (kind->options.crashes_worker) throw;
      return failed(error_of_exception(std::current_exception()));
    }
  });
}

}  // namespace

child jobs_child(const node_context& ties, const std::vector<job_kind>& kinds, caf::actor runner,
                 job_storage_options storage) {
  if (storage.bytes_max == 0) throw std::invalid_argument{"bytes_max of the jobs is 0; expected 1 or more"};
  std::vector<child> children;
  std::vector<jobs::crew> crews;
  std::set<std::string> names;
  const auto claim_name = [&](const std::string& name) {
    if (!names.insert(name).second)
      throw std::invalid_argument{"two kinds of jobs are called " + name + "; expected one worker for each"};
  };
  for (const auto& kind : kinds) {
    if (const auto problem = kind.options.validate(); !problem.empty())
      throw std::invalid_argument{"jobs of the kind " + kind.name + ": " + problem};
    auto& crew = crews.emplace_back(
        jobs::crew{kind.name, kind.options, {}, bulwark::detail::former_job_kinds(kind.name)});
    claim_name(kind.name);
    for (const auto& former : crew.former_kinds) claim_name(former);
    const auto shared = std::make_shared<const job_kind>(kind);
    for (std::uint32_t number = 1; number <= kind.options.workers; ++number) {
      auto& one =
          children.emplace_back(actor_child(kind.name + '-' + std::to_string(number), doing_jobs, shared));
      one.spec.progress_limit = kind.options.time_limit;
      one.spec.shutdown = shutdown_policy::brutal_kill();  // the runner has given its job back
      one.ref = crew.workers.emplace_back(make_stable_ref(ties.state->home_system(), {.name = one.spec.id}));
    }
  }
  auto& last = children.emplace_back();
  last.spec.id = "runner";
  last.ref = std::move(runner);
  last.start = [ties, crews, storage](caf::actor_system& system, const caf::actor&) {
    return jobs::spawn_job_runner(system, ties, crews, storage);
  };
  return patient_supervisor("jobs", std::move(children));
}

child jobs_child(const services& names, const std::vector<job_kind>& kinds, job_storage_options storage) {
  return jobs_child(ties_of(names, jobs::state_name), kinds, names.local(jobs::runner_name), storage);
}

replicated_state jobs_state() { return replicate<jobs::replicated_job_table>(jobs::state_name); }

}  // namespace consensus

}  // namespace bulwark
