// SPDX-License-Identifier: BSD-3-Clause
#include "client_errors.hpp"

#include <mutex>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/refuse.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/job_queue.hpp"
#include "bulwark/consensus/replicated_error.hpp"
#include "bulwark/consensus/workflow_client.hpp"
#include "json_text.hpp"

namespace bulwark::fronts {

namespace {

/// Keeps clients whose requests fail from flooding the log.
class failure_log_budget {
 public:
  bool take_line(instant now) {
    const std::lock_guard guard{mutex_};
    if (now >= renews_at_) {
      renews_at_ = now + std::chrono::seconds{10};
      lines_left_ = 100;
    }
    if (lines_left_ == 0) return false;
    --lines_left_;
    return true;
  }

 private:
  std::mutex mutex_;
  instant renews_at_ = instant::min();
  int lines_left_ = 0;
};

/// A refusal is written for the requester. Any other error may quote whatever has caused it.
bool is_meant_for_client(const caf::error& error) {
  if (error.context().empty()) return true;
  // The HTTP client reports status 429 in this way, too.
  if (error == service_error::overloaded) return error_text(error).find("://") == std::string::npos;
  if (error == detail::http_error::call_rejected || error == job_error::put_aside ||
      error == consensus::replicated_error::refused)
    return false;
  return outcome_of(error) == request_outcome::refused && !detail::quotes_internal_error(error_text(error));
}

std::string summary_of(request_outcome outcome) {
  switch (outcome) {
    case request_outcome::not_done: return "the request was not executed";
    case request_outcome::refused: return "the request has failed within the server";
    case request_outcome::unknown: break;
  }
  return "the request may or may not have been executed";
}

}  // namespace

client_error describe_for_client(const caf::error& error) {
  auto details = error_sentence(error);
  if (is_meant_for_client(error)) return {std::move(details)};
  auto trace = request_tracing::current();
  if (!trace) trace = {random_bits() | 1, random_bits()};
  const request_tracing::scope names_trace_in_log{trace};
  constexpr std::size_t logged_bytes_max = 2000;
  const auto line = "a client's request has failed: " + one_line(details.substr(0, logged_bytes_max));
  if (process_local<failure_log_budget>().take_line(steady_now())) {
    spdlog::warn("{}", line);
  } else {
    complain("failed requests", line);
  }
  const auto id = trace.trace_id();
  return {summary_of(outcome_of(error)) + "; the server's log has the cause under the trace ID " + id, id};
}

unsigned http_status_of(const caf::error& error) {
  const auto outcome = outcome_of(error);
  if (outcome == request_outcome::not_done) return 503;
  if (outcome == request_outcome::unknown) return 504;
  if (error == detail::http_error::call_rejected) return 502;
  if (error == caf::sec::unexpected_message || error == caf::sec::unknown_type ||
      detail::is_internal_error(error))
    return 500;
  if (error == job_error::no_such_job || error == workflow_error::no_such_workflow) return 404;
  return error == caf::sec::invalid_argument ? 400 : 422;
}

http_answer error_answer(unsigned status, request_outcome outcome, const client_error& error,
                         const std::string& field) {
  json_value::object body{{"outcome", {std::string{to_string(outcome)}}}, {"error", {error.text}}};
  if (!field.empty()) body.push_back({"field", {field}});
  if (!error.trace_id.empty()) body.push_back({"trace_id", {error.trace_id}});
  return {status, json_text_of({std::move(body)})};
}

http_answer unauthorized(const std::string& reason, bool is_token_invalid) {
  auto answer = error_answer(401, request_outcome::refused, {reason});
  if (is_token_invalid) answer.headers = {{"WWW-Authenticate", R"(Bearer error="invalid_token")"}};
  return answer;
}

}  // namespace bulwark::fronts
