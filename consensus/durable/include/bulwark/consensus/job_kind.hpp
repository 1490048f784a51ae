// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <stdexcept>
#include <stop_token>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "bulwark/actors/core/backoff.hpp"
#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/json_value.hpp"
#include "bulwark/actors/packed.hpp"
#include "bulwark/consensus/node_context.hpp"
#include "bulwark/consensus/replicated.hpp"
#include "bulwark/supervision/call_policy.hpp"
#include "bulwark/supervision/process_options.hpp"

namespace bulwark {

namespace child_processes {
struct process_definition;
}

/// Configures how the jobs of one kind are run.
struct job_options {
  std::uint32_t workers = 4;  ///< The number of workers per node. With 0, this node runs no jobs of the kind.
  std::uint32_t tries = 10;   ///< The maximum number of attempts before a job is dead-lettered.
  /// The backoff between attempts.
  backoff_options delays{.initial = std::chrono::seconds{1}, .max = std::chrono::hours{1}};
  duration time_limit = std::chrono::minutes{5};  ///< The timeout of one attempt.
  std::uint32_t running_max = 0;  ///< The cluster-wide limit of concurrent attempts, or 0 for no limit.
  duration keep = std::chrono::hours{24};  ///< How long a completed job's id and result are retained.
  /// If this is set, an exception also crashes the worker actor, so that `tree` and `events` show a restart.
  bool crashes_worker = false;
  /// Each worker runs in a process of its own, so that a crash fails only its attempt; see docs/isolation.md.
  bool isolated = false;
  std::uint64_t memory_max = 0;  ///< The memory limit of each such process, or 0 for no limit.
  duration start_timeout = std::chrono::minutes{1};  ///< Each such process must be ready within this time.
  call_policy policy{};                              ///< Each attempt is a call under this policy.

  /// Returns an empty string if the options are valid, and otherwise describes the problem.
  [[nodiscard]] std::string validate() const;
};

/// Describes the attempt that a worker is running.
struct job_attempt {
  std::string id;
  std::uint32_t number = 0;  ///< The number of this attempt, starting at 1.
  /// A fencing token that increases with each attempt of any job. Pass it to external systems, so that they
  /// can reject writes with a lower token.
  std::uint64_t token = 0;
  /// This is signalled when the node shuts down, or when the job is cancelled, times out or moves to another
  /// node. A worker that stops early must throw or return an error. A std::stop_callback must not block.
  std::stop_token stop{};
};
using job_try = job_attempt;  ///< Release 0.2.0 used this name.

/// A worker throws this if a retry cannot help. The job is dead-lettered at once, except that a recurring job
/// waits for its next scheduled run.
struct job_refused : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Holds the worker function and the options for jobs of one message type. Create it with worker_for().
struct job_kind {
  std::string name;
  job_options options;
  std::function<later<packed>(const packed& input, const job_attempt& attempt)> work;
  /// These convert a job's message and result to JSON for display. Both may throw.
  json_value (*input_as_json)(const packed&) = nullptr;
  json_value (*output_as_json)(const packed&) = nullptr;
  std::shared_ptr<const child_processes::process_definition>
      process{};  ///< This is null if the workers are actors.
};

/// The limits of all jobs of a cluster together.
struct job_storage_options {
  std::uint64_t bytes_max = 512u << 20;
};

namespace detail {

/// Both functions are thread-safe.
void note_former_job_kinds(const std::string& kind, std::vector<std::string> former_names);
[[nodiscard]] std::vector<std::string> former_job_kinds(const std::string& kind);

/// Returns whether a stored job belongs to a kind of this program, by its current or a former name.
[[nodiscard]] bool is_job_of_kind(const std::string& stored_kind, const std::string& kind);

/// Returns the static member `stable_name`, or else the name of the type without its namespaces. The static
/// member `former_names` lists earlier names.
template <class Job>
std::string job_kind_name() {
  static const std::string name = [] {
    std::string chosen{short_name_of_type<Job>()};
    if constexpr (requires { *&Job::stable_name; }) chosen = Job::stable_name;
    if constexpr (requires { *&Job::former_names; })
      note_former_job_kinds(
          chosen, std::vector<std::string>(std::begin(Job::former_names), std::end(Job::former_names)));
    return chosen;
  }();
  return name;
}

template <class Job>
job_kind job_kind_of(const job_options& options, decltype(job_kind::work) work) {
  return {job_kind_name<Job>(), options, std::move(work),
          [](const packed& stored) { return as_json(unpack<Job>(stored, unknown_fields::ignore)); },
          [](const packed& stored) { return as_json(unpack_result<bulwark::answer_to<Job>>(stored)); }};
}

}  // namespace detail

/// Defines the worker for jobs of type `Job`.
///
///     durable_jobs({worker_for<parcel>(ship, {.workers = 8, .tries = 5})})
///
/// `work` is called as `work(job)` or `work(job, job_attempt)`. It either returns the job's `answer`
/// directly, in which case it may block, or returns a future (`later`) such as `ask(actor, timeout, job)`. An
/// exception or an error fails the attempt. Several workers call `work` concurrently, so it must be
/// thread-safe.
template <class Job, class Work>
[[nodiscard]] job_kind worker_for(Work work, const job_options& options = {}) {
  using result = answer_to<Job>;
  auto run = [work = std::move(work)](const packed& input, const job_attempt& attempt) {
    const auto call = [&] {
      if constexpr (std::is_invocable_v<const Work&, const Job&, const job_attempt&>)
        return detail::call_for_later(work, unpack<Job>(input, unknown_fields::ignore), attempt);
      else
        return detail::call_for_later(work, unpack<Job>(input, unknown_fields::ignore));
    };
    using returned = typename decltype(call())::value_type;
    static_assert(std::is_same_v<returned, result>,
                  "the worker's return type must match the `answer` type of its job");
    return call().untyped();
  };
  using erased = detail::shared_function<detail::untyped_task(const packed&, const job_attempt&)>;
  return detail::job_kind_of<Job>(
      options, detail::with_packed_result(erased::of(std::move(run)), detail::packing_step<result>));
}

namespace consensus {

/// Returns a node's "jobs" supervisor, which contains the workers and the runner that fetches their jobs.
/// `runner` is the stable reference to bind to the runner, or null. Throws std::invalid_argument if an option
/// is invalid or two kinds share a name.
[[nodiscard]] child jobs_child(const node_context& node, const std::vector<job_kind>& kinds,
                               caf::actor runner = {}, job_storage_options storage = {});

/// Returns the "jobs" supervisor for a cluster node. The node's replicated states must include jobs_state().
[[nodiscard]] child jobs_child(const services& names, const std::vector<job_kind>& kinds,
                               job_storage_options storage = {});
/// Returns a function that makes the same kinds, with the processes for those that are isolated.
/// durable_jobs() calls it. A program that uses jobs_child() calls it before run_if_isolated().
[[nodiscard]] std::function<std::vector<job_kind>(const services&)> with_isolated_workers(
    std::function<std::vector<job_kind>(const services&)> make_kinds);

/// Returns the replicated state that stores the jobs.
[[nodiscard]] replicated_state jobs_state();

}  // namespace consensus

}  // namespace bulwark
