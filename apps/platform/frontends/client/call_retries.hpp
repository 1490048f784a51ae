// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <optional>

#include "bulwark/actors/core/backoff.hpp"
#include "bulwark/actors/request_outcome.hpp"

namespace bulwark::fronts {

struct failed_attempt {
  request_outcome outcome;
  unsigned status = 0;  ///< This is 0 if there was no response.
  duration retry_after{};
  bool is_response_unusable = false;  ///< The response was too large, for example.
};

/// Decides whether and when a cluster_client tries a call again. It does no I/O.
class call_retries {
 public:
  /// A handler that crashes has this outcome each time, and must not be run until the deadline.
  static constexpr std::uint32_t unknown_responses_max = 6;

  call_retries(std::size_t nodes, bool may_change) : nodes_{nodes}, may_change_{may_change} {}

  /// Returns the delay before the attempt at the next node, or nothing if the call has failed.
  [[nodiscard]] std::optional<duration> on_failure(const failed_attempt& attempt, duration time_left,
                                                   double random01);

  /// A refusal without a response, as for a wrong certificate, concerns only one node.
  [[nodiscard]] static bool blames_node(const failed_attempt& attempt) {
    return attempt.outcome != request_outcome::refused || attempt.status == 0;
  }

  /// Returns the outcome of all attempts together.
  [[nodiscard]] request_outcome outcome() const { return is_in_doubt_ ? request_outcome::unknown : last_; }

 private:
  std::size_t nodes_;
  bool may_change_;
  std::size_t failures_ = 0;
  std::size_t refusals_in_a_row_ = 0;
  std::uint32_t unknown_responses_ = 0;
  duration longest_retry_after_{};  ///< This covers the current round.
  backoff rounds_{{.initial = std::chrono::milliseconds{50}, .max = std::chrono::seconds{1}}};
  backoff after_unknown_{{.initial = std::chrono::milliseconds{250}, .max = std::chrono::seconds{4}}};
  request_outcome last_ = request_outcome::not_done;
  bool is_in_doubt_ = false;
};

}  // namespace bulwark::fronts
