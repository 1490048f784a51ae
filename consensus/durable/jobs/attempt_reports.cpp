// SPDX-License-Identifier: BSD-3-Clause
#include "attempt_reports.hpp"

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/request_meter.hpp"

namespace bulwark::consensus::jobs {

request_tracing::span begin_span(const job& assigned, std::int64_t now_ms) {
  const auto submitter = request_tracing::parse_traceparent(assigned.trace);
  const request_tracing::span attempt{submitter, request_tracing::span_kind::consumer};
  const std::chrono::milliseconds delay{now_ms - assigned.due_ms};
  if (submitter && delay > delay.zero())
    request_tracing::record_phase(submitter, attempt.start() - delay, attempt.start(), "wait",
                                  "for a free worker");
  return attempt;
}

void end_span(const request_tracing::span& span, const char* subject, const job_attempt& attempt,
              const worker_pool& pool, const attempt_result& result) {
  const auto length = span.elapsed();
  request_tracing::request_meter::of("job", pool.kind)
      .observe(length, result.how == attempt_outcome::failed_for_good, result.how == attempt_outcome::failed);
  span.end(length, result.how != attempt_outcome::succeeded, [&] {
    return request_tracing::span_text{subject + pool.kind, "attempt " + std::to_string(attempt.number),
                                      result.problem};
  });
}

void log_failure(const job_attempt& attempt, const worker_pool& pool, const attempt_result& result) {
  if (result.how == attempt_outcome::postponed)
    return complain("job " + pool.kind + " postponed", "the job \"" + attempt.id + "\" of kind " + pool.kind +
                                                           " is postponed: " + result.problem);
  const bool is_last = result.how == attempt_outcome::failed_for_good || attempt.number >= pool.options.tries;
  const std::string failure = is_last ? "failed its last attempt" : "failed and will be retried";
  complain("job " + pool.kind + ' ' + failure, "the job \"" + attempt.id + "\" of kind " + pool.kind + ' ' +
                                                   failure + " (attempt " + std::to_string(attempt.number) +
                                                   " of " + std::to_string(pool.options.tries) +
                                                   "): " + result.problem);
}

duration delay_before_retry(const job_options& options, const job_attempt& attempt,
                            const attempt_result& result) {
  random_stream random{attempt.token};
  const duration wanted = std::chrono::milliseconds{result.retry_after_ms};
  if (result.how == attempt_outcome::postponed)
    return wanted + std::chrono::duration_cast<duration>(random.next01() * std::chrono::milliseconds{250});
  const auto delay = delay_after(attempt.number, options.delays, random.next01());
  return std::max({delay, wanted, bulwark::detail::retry_delay_in(result.problem)});
}

}  // namespace bulwark::consensus::jobs
