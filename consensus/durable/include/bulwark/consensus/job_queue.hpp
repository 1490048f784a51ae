// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "bulwark/consensus/core/job_messages.hpp"
#include "bulwark/consensus/job_kind.hpp"

namespace bulwark {

struct submit_options {
  duration after{};                                           ///< not before so long from now
  std::optional<std::chrono::system_clock::time_point> at{};  ///< nor before this
  /// Above zero: it runs again so often, until it is cancelled. A run begins when the one before has ended
  /// or was given up; what is missed is left out.
  duration every{};
  std::int32_t priority = 0;  ///< of those of its kind that are due, the highest goes first
  /// Moves an existing recurring job to this `at` even if its period stays the same.
  bool moves_anchor = false;
};

/// Why a job has no result. Travels as a caf::error; its context says more.
enum class job_error : std::uint8_t {
  none = 0,
  no_such_job = 1,  ///< never submitted, cancelled, or done and forgotten
  put_aside = 2,    ///< the context is the problem of its last try
};
[[nodiscard]] std::string to_string(job_error error);

/// The jobs of the cluster, as one node sees them. A handle: cheap to copy, thread-safe. What its functions
/// return is tried again for up to ten seconds wherever that is safe.
class job_queue {
 public:
  /// Throws std::invalid_argument if the application has no jobs.
  explicit job_queue(const services& names);
  /// For tests. `runner` is told of new jobs; without one, each looks by itself soon.
  explicit job_queue(caf::actor board, caf::actor runner = {})
      : board_{std::move(board)}, runner_{std::move(runner)} {}

  /// Comes once a majority has it. False if a job with this id was there, which then stays as it is: so it is
  /// safe to submit again. Errors: `sec::invalid_argument` with the cause; `service_error::overloaded` if too
  /// many are not done. A recurring job takes the message, period and priority of a recurring submission.
  template <class Job>
  later<bool> submit(const std::string& id, const Job& what, const submit_options& options = {}) const {
    return submit_packed(id, detail::job_kind_name<Job>(), pack(what), options);
  }
  later<bool> submit_packed(const std::string& id, std::string kind, packed input,
                            const submit_options& options) const;

  /// Waits until it is done. Errors: job_error; `sec::request_timeout` after `limit`.
  template <class Job>
  later<answer_to<Job>> result(const std::string& id, duration limit) const {
    return packed_result(id, detail::job_kind_name<Job>(), limit).then([](const packed& got) {
      return detail::read_result<answer_to<Job>>(got);
    });
  }
  later<packed> packed_result(const std::string& id, std::string kind, duration limit) const;

  /// Errors: `job_error::no_such_job`.
  later<consensus::jobs::job> find(const std::string& id) const;
  later<consensus::jobs::listing> list(consensus::jobs::list which) const;
  later<consensus::jobs::counts> counts() const;
  /// Pauses, resumes, retries or cancels; how many kinds or jobs that has changed.
  later<std::uint64_t> steer(consensus::jobs::order what, std::string whom) const;

 private:
  caf::actor board_;
  caf::actor runner_;
};

}  // namespace bulwark

BULWARK_ERROR_CODES(bulwark::job_error, "job")

CAF_BEGIN_TYPE_ID_BLOCK(bulwark_job_errors, caf::first_custom_type_id + 139)
CAF_ADD_TYPE_ID(bulwark_job_errors, (bulwark::job_error))
CAF_END_TYPE_ID_BLOCK(bulwark_job_errors)
BULWARK_DECLARE_BLOCK(bulwark_job_errors)
