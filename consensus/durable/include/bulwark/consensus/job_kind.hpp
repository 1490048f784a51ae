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

namespace bulwark {

/// How the jobs of one kind are done.
struct job_options {
  std::uint32_t workers = 4;  ///< on each node; 0: this node runs none
  std::uint32_t tries = 10;   ///< then it is put aside
  backoff_options delays{.initial = std::chrono::seconds{1},
                         .max = std::chrono::hours{1}};  ///< between tries
  duration time_limit = std::chrono::minutes{5};         ///< of one try
  std::uint32_t running_max = 0;                         ///< at a time in the whole cluster; 0: any number
  duration keep = std::chrono::hours{24};                ///< id and result of one that is done
  /// An exception ends the worker, too, as it ends any actor: the tree and the events show its restart.
  bool crashes_worker = false;

  /// Empty if the options can work, else what is wrong and what was expected.
  [[nodiscard]] std::string validate() const;
};

/// What a worker may know of the try that it is at.
struct job_attempt {
  std::string id;
  std::uint32_t number = 0;  ///< from 1
  /// Higher for each try of any job. Goes along with what it changes elsewhere, for who refuses lower ones.
  std::uint64_t token = 0;
  /// Is signalled when the node shuts down, or the job is cancelled, times out or has moved to another node.
  /// A worker that stops early must throw or return an error. A std::stop_callback must not block.
  std::stop_token stop{};
};
using job_try = job_attempt;  ///< Release 0.2.0 used this name.

/// Thrown by a worker: no further try would help, so the job is put aside at once.
struct job_refused : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Jobs whose messages are of one type, and their worker; made by worker_for().
struct job_kind {
  std::string name;
  job_options options;
  std::function<later<packed>(const packed& input, const job_attempt& at)> work;
  /// For people; both may throw.
  json_value (*input_as_json)(const packed&) = nullptr;
  json_value (*output_as_json)(const packed&) = nullptr;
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

}  // namespace detail

/// `work(job)` or `work(job, job_attempt)` does a Job and returns its `answer`: at once, when it may block;
/// or as a later<>, such as `ask(actor, limit, job)`. An exception or an error is a try that failed. It is
/// called by several workers at the same time.
template <class Job, class Work>
[[nodiscard]] job_kind worker_for(Work work, const job_options& options = {}) {
  using result = answer_to<Job>;
  auto run = [work = std::move(work)](const packed& input, const job_attempt& at) {
    const auto call = [&] {
      if constexpr (std::is_invocable_v<const Work&, const Job&, const job_attempt&>)
        return detail::call_for_later(work, unpack<Job>(input, unknown_fields::ignore), at);
      else
        return detail::call_for_later(work, unpack<Job>(input, unknown_fields::ignore));
    };
    using returned = typename decltype(call())::value_type;
    static_assert(std::is_same_v<returned, result>,
                  "this worker returns another type than its job names as `answer`");
    return call().then([](const returned& value) { return detail::pack_result(value); });
  };
  return {detail::job_kind_name<Job>(), options, std::move(run),
          [](const packed& one) { return as_json(unpack<Job>(one, unknown_fields::ignore)); },
          [](const packed& one) { return as_json(detail::unpack_result<result>(one)); }};
}

namespace consensus {

/// The supervisor "jobs" of a node: its workers, and the runner that fetches jobs for them. `runner` is the
/// stable reference that it is to have, or null. Throws std::invalid_argument if the kinds cannot work.
[[nodiscard]] child jobs_child(const node_context& ties, const std::vector<job_kind>& kinds,
                               caf::actor runner = {}, job_storage_options storage = {});

/// The same for a node of a cluster, whose states include jobs_state().
[[nodiscard]] child jobs_child(const services& names, const std::vector<job_kind>& kinds,
                               job_storage_options storage = {});
[[nodiscard]] replicated_state jobs_state();

}  // namespace consensus

}  // namespace bulwark
