// SPDX-License-Identifier: BSD-3-Clause
#include <memory>
#include <set>
#include <stdexcept>
#include <utility>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/handling_scope.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/actors/stored_message.hpp"
#include "bulwark/consensus/job_kind.hpp"
#include "bulwark/supervision/actor_child.hpp"
#include "bulwark/supervision/process_child.hpp"
#include "job_runner.hpp"
#include "lease/lease_holder.hpp"
#include "thrown_failures.hpp"

namespace bulwark {

std::string job_options::validate() const {
  if (workers > 10'000) return "workers is " + std::to_string(workers) + "; expected at most 10000";
  if (tries == 0) return "tries is 0; expected 1 or more";
  if (time_limit <= duration::zero() || time_limit > std::chrono::hours{24 * 30})
    return "time_limit is out of range; expected above zero, and at most 30 days";
  if (keep < duration::zero()) return "keep is below zero";
  if (isolated && workers > child_processes::pool_processes_max)
    return "workers is " + std::to_string(workers) + "; expected at most " +
           std::to_string(child_processes::pool_processes_max) + " processes";
  if (memory_max != 0 && !isolated) return "memory_max applies only to workers that are isolated";
  return delays.validate();
}

namespace consensus {

namespace {

using jobs::attempt_outcome;
using jobs::attempt_result;

[[maybe_unused]] const bool knows_attempts =
    bulwark::detail::declare_block<attempts::bulwark_messages>("bulwark's job workers");

attempt_result result_of(packed output) {
  if (output.size() <= jobs::value_bytes_max) return {attempt_outcome::succeeded, std::move(output)};
  return {attempt_outcome::failed_for_good,
          {},
          "its result takes " + std::to_string(output.size()) + " bytes; expected at most " +
              std::to_string(jobs::value_bytes_max)};
}

caf::error error_for_refusal() try { throw; } catch (const job_refused& refusal) {
  return jobs::final_failure(refusal);
}

caf::error error_for_any_exception() try { return error_for_refusal(); } catch (...) {
  return error_of_exception(std::current_exception());
}

attempt_result result_of_failure(const caf::error& cause) {
  if (auto text = jobs::final_failure_text(cause))
    return {attempt_outcome::failed_for_good, {}, std::move(*text)};
  return jobs::result_of_error(cause);
}

/// A worker function has no state that an exception could corrupt, so the worker actor need not crash.
later<attempt_result> run_attempt(const job_kind& kind, const packed& input, const job_attempt& attempt) {
  const handling_scope for_crash_reports{kind.name};
  try {
    const auto convert = kind.options.crashes_worker ? error_for_refusal : error_for_any_exception;
    return jobs::converting_exceptions(kind.work(input, attempt), convert)
        .within(kind.options.time_limit)
        .then(result_of)
        .otherwise(result_of_failure);
  } catch (const job_refused& refusal) {
    return attempt_result{attempt_outcome::failed_for_good, {}, refusal.what()};
  } catch (...) {
    if (kind.options.crashes_worker) throw;
    return jobs::result_of_error(error_of_exception(std::current_exception()));
  }
}

caf::behavior job_worker(service_actor* self, const std::shared_ptr<const job_kind>& kind) {
  self->handler_watch().allow_blocking();
  return handlers(self, [kind](const jobs::attempt_request& request) {
    return run_attempt(*kind, request.input, request.attempt);
  });
}

caf::behavior isolated_job_worker(service_actor* self, const job_kind& kind) {
  return handlers(self, [self, &kind](const attempts::process_attempt& request) {
    std::stop_source stop;
    const auto on_cancel = std::make_shared<std::stop_callback<std::function<void()>>>(
        child_processes::cancellation_of(*self), [stop]() mutable { stop.request_stop(); });
    const job_attempt attempt{request.id, request.number, request.token, stop.get_token()};
    return run_attempt(kind, without_schema(request.input), attempt)
        .then([stop, on_cancel](attempt_result result) {
          // After a timeout, work that the function has started may still be running.
          if (result.how != attempt_outcome::succeeded) std::stop_source{stop}.request_stop();
          result.output = with_schema(std::move(result.output));
          return result;
        });
  });
}

child process_worker(std::string id, const job_kind& kind) {
  auto definition = *kind.process;
  definition.limits = {kind.options.memory_max, kind.options.time_limit, kind.options.start_timeout};
  definition.convert_request = [](const caf::message& content, std::stop_token& cancellation) {
    if (!content.match_elements<jobs::attempt_request>()) return content;
    const auto& [input, attempt] = content.get_as<jobs::attempt_request>(0);
    cancellation = attempt.stop;
    return caf::make_message(
        attempts::process_attempt{with_schema(input), attempt.id, attempt.number, attempt.token});
  };
  definition.convert_answer = [](const caf::message& content) {
    if (!content.match_elements<attempt_result>()) return content;
    const auto& result = content.get_as<attempt_result>(0);
    if (result.how != attempt_outcome::succeeded) return content;
    return caf::make_message(result_of(without_schema(result.output)));
  };
  auto worker = child_processes::process_child(std::move(id), definition);
  worker.spec.delays = child_processes::pool_restart_delays;
  return worker;
}

child worker_child(std::string id, const std::shared_ptr<const job_kind>& kind, caf::actor_system& system) {
  if (kind->process) return process_worker(std::move(id), *kind);
  if (kind->options.isolated && !has_virtual_time(system))
    throw std::invalid_argument{"jobs of the kind " + kind->name +
                                " are isolated, so pass them to durable_jobs() or with_isolated_workers()"};
  auto worker = actor_child(std::move(id), job_worker, kind);
  worker.spec.progress_limit = kind->options.time_limit;
  return worker;
}

}  // namespace

attempt_result jobs::result_of_error(const caf::error& cause) {
  const auto delay = rejection_delay(cause);
  return {delay ? attempt_outcome::postponed : attempt_outcome::failed,
          {},
          error_sentence(cause),
          verdict_on(cause),
          whole_ms(delay.value_or(duration{}))};
}

std::function<std::vector<job_kind>(const services&)> with_isolated_workers(
    std::function<std::vector<job_kind>(const services&)> make_kinds) {
  const auto definition =
      bulwark::detail::define_isolated("jobs", [make_kinds](const bulwark::detail::isolated_start& start) {
        const auto name = unpack<std::string>(start.arguments.at(0));
        for (const auto& kind : make_kinds(start.names))
          if (kind.name == name)
            return bulwark::detail::spawn_isolated(start.system, isolated_job_worker, kind);
        throw std::logic_error{"the isolated process has no worker for " + name +
                               "; main() must create the same workers each time it runs"};
      });
  return [make_kinds = std::move(make_kinds), definition](const services& names) {
    auto kinds = make_kinds(names);
    for (auto& kind : kinds)
      if (kind.options.isolated && !kind.process && !bulwark::detail::simulates_isolation())
        kind.process =
            std::make_shared<const child_processes::process_definition>(child_processes::isolated_definition(
                {.definition = definition, .arguments = {pack(kind.name)}}, names));
    return kinds;
  };
}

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
      auto& worker = children.emplace_back(
          worker_child(kind.name + '-' + std::to_string(number), shared, node.state->home_system()));
      worker.spec.shutdown = shutdown_policy::brutal_kill();  // The runner has requeued its job.
      worker.ref =
          pool.workers.emplace_back(make_stable_ref(node.state->home_system(), {.name = worker.spec.id}));
    }
  }
  auto& runner_child = children.emplace_back();
  runner_child.spec.id = "runner";
  runner_child.ref = std::move(runner);
  runner_child.start = [node, pools, storage](caf::actor_system& system, const caf::actor&) {
    // Otherwise each job of the kind would fail all its attempts.
    for (const auto& pool : pools)
      if (const auto problem = pool.options.policy.check_listed(system))
        throw std::invalid_argument{error_text(problem)};
    return jobs::spawn_job_runner(system, node, pools, storage);
  };
  return unlimited_supervisor(node.runs_workflows ? "workflows" : "jobs", std::move(children));
}

child jobs_child(const services& names, const std::vector<job_kind>& kinds, job_storage_options storage) {
  return jobs_child(ties_of(names, jobs::state_name), kinds, names.local(runner_name_of(jobs::state_name)),
                    storage);
}

replicated_state jobs_state() { return jobs::table_state(jobs::state_name); }

}  // namespace consensus

}  // namespace bulwark
