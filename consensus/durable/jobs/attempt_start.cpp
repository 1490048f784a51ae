// SPDX-License-Identifier: BSD-3-Clause
#include "attempt_start.hpp"

#include "core/src/job_values.hpp"

namespace bulwark::consensus::jobs {

namespace {

constexpr duration message_read_timeout = std::chrono::seconds{10};
constexpr std::int64_t postponement_ms = 500;

}  // namespace

later<attempt_result> run_on_worker(const caf::actor& worker, duration timeout, const caf::actor& table,
                                    attempt_request request) {
  auto& [input, attempt] = request;
  if (!is_placeholder(input)) return ask<attempt_result>(worker, timeout, std::move(request));
  const auto run = [worker, timeout, started = attempt](listing found) -> later<attempt_result> {
    if (found.jobs.empty() || found.jobs.front().token != started.token)
      return attempt_result{attempt_outcome::postponed,
                            {},
                            "its message could not be read in time",
                            call_verdict::inconclusive,
                            postponement_ms};
    learn_schemas(found.schemas);
    return ask<attempt_result>(worker, timeout,
                               attempt_request{std::move(found.jobs.front().input), started});
  };
  return ask(table, holder_lease, find{attempt.id})
      .reads_only()
      .retry({.tries = 20, .is_repeatable = true})
      .within(message_read_timeout)
      .otherwise([](const caf::error&) { return listing{}; })
      .reads_only()
      .then(run);
}

}  // namespace bulwark::consensus::jobs
