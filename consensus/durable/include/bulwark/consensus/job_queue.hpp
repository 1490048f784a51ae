// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "bulwark/actors/core/saturated_time.hpp"
#include "bulwark/consensus/core/job_messages.hpp"
#include "bulwark/consensus/job_kind.hpp"

namespace bulwark {

/// Sets the schedule and priority of a job. Its times are nanoseconds, which overflow at 292 years. Assign a
/// value that may be larger as a saturating_duration or a saturating_time.
struct submit_options {
  duration after{};  ///< The job runs no earlier than this long after its submission.
  std::optional<std::chrono::system_clock::time_point> at{};  ///< The job runs no earlier than this time.
  /// If this is above zero, the job recurs with this period until it is cancelled. A run starts only after
  /// the previous run has succeeded or failed its last attempt. Missed runs are skipped.
  duration every{};
  std::int32_t priority = 0;  ///< Among the due jobs of one kind, the highest priority runs first.
  /// Moves an existing recurring job to this `at` even if its period stays the same.
  bool moves_anchor = false;
};

/// Explains why a job has no result. It is delivered as a caf::error whose context has the details.
enum class job_error : std::uint8_t {
  none = 0,
  no_such_job = 1,  ///< The job was never submitted, was cancelled, or has completed and expired.
  put_aside = 2,    ///< The job is dead-lettered. The context is the error of its last attempt.
};
[[nodiscard]] std::string to_string(job_error error);

/// Submits and manages the jobs of the cluster. This handle is thread-safe and cheap to copy. The futures
/// that it returns retry for up to ten seconds whenever a retry is safe.
class job_queue {
 public:
  /// Throws std::invalid_argument if the application has no jobs.
  explicit job_queue(const services& names);
  /// This constructor is for tests. `runner` is notified of new jobs. If it is null, the runners find them
  /// when they next poll.
  explicit job_queue(caf::actor table, caf::actor runner = {})
      : table_{std::move(table)}, runner_{std::move(runner)} {}

  /// Submits a job, and yields true once a majority has stored it. If the id already exists, it yields false
  /// and leaves that job unchanged, so it is safe to submit again. As an exception, a recurring submission
  /// updates the message, period and priority of an existing recurring job.
  ///
  /// Fails with `sec::invalid_argument` if the id, size or schedule is invalid or the id belongs to another
  /// kind, and with `service_error::overloaded` if unfinished jobs fill job_storage_options::bytes_max.
  template <class Job>
  later<bool> submit(const std::string& id, const Job& message, const submit_options& options = {}) const {
    return submit_packed(id, detail::job_kind_name<Job>(), pack(message), options);
  }
  /// Works like submit(), for a message that is already serialized.
  later<bool> submit_packed(const std::string& id, std::string kind, packed input,
                            const submit_options& options) const;

  /// Waits until the job is done, and yields its result. Fails with a job_error, or with
  /// `sec::request_timeout` after `timeout`.
  template <class Job>
  later<answer_to<Job>> result(const std::string& id, duration timeout) const {
    return detail::with_result_type<answer_to<Job>>(packed_result(id, detail::job_kind_name<Job>(), timeout));
  }
  template <class Job, class Rep, class Period>
  later<answer_to<Job>> result(const std::string& id, std::chrono::duration<Rep, Period> timeout) const {
    return result<Job>(id, saturated_duration(timeout));
  }

  /// Works like result(), but yields the serialized result.
  later<packed> packed_result(const std::string& id, std::string kind, duration timeout) const;

  /// Yields the job's current record, or fails with `job_error::no_such_job`.
  later<consensus::jobs::job> find(const std::string& id) const;
  /// Yields one page of the jobs that match the query.
  later<consensus::jobs::listing> list(consensus::jobs::list query) const;
  /// Yields the number of jobs by kind and state.
  later<consensus::jobs::counts> counts() const;
  /// Pauses, resumes, retries or cancels `target`, which is a kind or a job id depending on the action.
  /// Yields the number of kinds or jobs that were changed.
  later<std::uint64_t> steer(consensus::jobs::order action, std::string target) const;

 private:
  caf::actor table_;
  caf::actor runner_;
};

}  // namespace bulwark

BULWARK_ERROR_CODES(bulwark::job_error, "job")

CAF_BEGIN_TYPE_ID_BLOCK(bulwark_job_errors, caf::first_custom_type_id + 139)
CAF_ADD_TYPE_ID(bulwark_job_errors, (bulwark::job_error))
CAF_END_TYPE_ID_BLOCK(bulwark_job_errors)
BULWARK_DECLARE_BLOCK(bulwark_job_errors)
