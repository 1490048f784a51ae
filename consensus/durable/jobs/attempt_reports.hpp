// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/tracing.hpp"
#include "job_runner.hpp"

namespace bulwark::consensus::jobs {

// These show an attempt in traces, metrics and the log, and say when the next one is due.

[[nodiscard]] request_tracing::span begin_span(const job& assigned, std::int64_t now_ms);
/// The span is named after `subject` and the kind.
void end_span(const request_tracing::span& span, const char* subject, const job_attempt& attempt,
              const worker_pool& pool, const attempt_result& result);
void log_failure(const job_attempt& attempt, const worker_pool& pool, const attempt_result& result);
[[nodiscard]] duration delay_before_retry(const job_options& options, const job_attempt& attempt,
                                          const attempt_result& result);

}  // namespace bulwark::consensus::jobs
