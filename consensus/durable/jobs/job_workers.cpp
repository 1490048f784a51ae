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
using jobs::attempt_result;

attempt_result result_of(packed output) {
  if (output.size() <= jobs::value_bytes_max) return {attempt_outcome::succeeded, std::move(output)};
  return {attempt_outcome::failed_for_good,
          {},
          "its result takes " + std::to_string(output.size()) + " bytes; expected at most " +
              std::to_string(jobs::value_bytes_max)};
}

/// A worker function has no state that an exception could corrupt, so the worker actor need not crash.
caf::behavior job_worker(service_actor* self, const std::shared_ptr<const job_kind>& kind) {
  const auto discard = make_relay(self->home_system(), [](const letter&) {});
  return handlers(self, [self, kind, discard](const jobs::attempt_request& request) -> later<attempt_result> {
    // Workers may block, so blocking is not logged. The metrics and the timeout are not affected.
    self->handler_watch().report_to(discard.address());
    const auto failed = [](const caf::error& cause) {
      return attempt_result{attempt_outcome::failed, {}, error_sentence(cause)};
    };
    try {
      return kind->work(request.input, request.attempt)
          .within(kind->options.time_limit)
          .then(result_of)
          .otherwise(failed);
    } catch (const job_refused& refusal) {
      return attempt_result{attempt_outcome::failed_for_good, {}, refusal.what()};
    } catch (...) {
      if (kind->options.crashes_worker) throw;
      return failed(error_of_exception(std::current_exception()));
    }
  });
}

}  // namespace

child jobs_child(const node_context& node, const std::vector<job_kind>& kinds, caf::actor runner,
                 job_storage_options storage) {
  if (storage.bytes_max == 0) throw std::invalid_argument{"bytes_max of the jobs is 0; expected 1 or more"};
  std::vector<child> children;
  std::vector<jobs::worker_pool> pools;
  std::set<std::string> names;
  const auto claim_name = [&](const std::string& name) {
    if (!names.insert(name).second)
      throw std::invalid_argument{"two kinds of jobs are called " + name + "; expected one worker for each"};
  };
  for (const auto& kind : kinds) {
    if (const auto problem = kind.options.validate(); !problem.empty())
      throw std::invalid_argument{"jobs of the kind " + kind.name + ": " + problem};
    auto& pool = pools.emplace_back(
        jobs::worker_pool{kind.name, kind.options, {}, bulwark::detail::former_job_kinds(kind.name)});
    claim_name(kind.name);
    for (const auto& former : pool.former_kinds) claim_name(former);
    const auto shared = std::make_shared<const job_kind>(kind);
    for (std::uint32_t number = 1; number <= kind.options.workers; ++number) {
      auto& worker =
          children.emplace_back(actor_child(kind.name + '-' + std::to_string(number), job_worker, shared));
      worker.spec.progress_limit = kind.options.time_limit;
      worker.spec.shutdown = shutdown_policy::brutal_kill();  // The runner has requeued its job.
      worker.ref =
          pool.workers.emplace_back(make_stable_ref(node.state->home_system(), {.name = worker.spec.id}));
    }
  }
  auto& runner_child = children.emplace_back();
  runner_child.spec.id = "runner";
  runner_child.ref = std::move(runner);
  runner_child.start = [node, pools, storage](caf::actor_system& system, const caf::actor&) {
    return jobs::spawn_job_runner(system, node, pools, storage);
  };
  return unlimited_supervisor(node.runs_workflows ? "workflows" : "jobs", std::move(children));
}

child jobs_child(const services& names, const std::vector<job_kind>& kinds, job_storage_options storage) {
  return jobs_child(ties_of(names, jobs::state_name), kinds, names.local(runner_name_of(jobs::state_name)),
                    storage);
}

replicated_state jobs::table_state(std::string name) {
  return replicate<replicated_job_table>(std::move(name));
}

replicated_state jobs_state() { return jobs::table_state(jobs::state_name); }

}  // namespace consensus

}  // namespace bulwark
