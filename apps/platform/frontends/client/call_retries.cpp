// SPDX-License-Identifier: BSD-3-Clause
#include "call_retries.hpp"

#include <algorithm>
#include <utility>

namespace bulwark::fronts {

std::optional<duration> call_retries::on_failure(const failed_attempt& attempt, duration time_left,
                                                 double random01) {
  last_ = attempt.outcome;
  refusals_in_a_row_ = attempt.outcome == request_outcome::refused ? refusals_in_a_row_ + 1 : 0;
  if (!blames_node(attempt) || refusals_in_a_row_ == nodes_) return std::nullopt;
  if (attempt.outcome == request_outcome::unknown && may_change_) is_in_doubt_ = true;
  // One node's trouble says little about the next, so the client waits only after it has tried them all. A
  // rate limit is meant for the caller, whichever node it turns to.
  const bool ends_round = ++failures_ % nodes_ == 0;
  duration delay = ends_round ? rounds_.next(random01) : duration::zero();
  longest_retry_after_ = std::max(longest_retry_after_, attempt.retry_after);
  if (ends_round || attempt.status == 429) delay += std::exchange(longest_retry_after_, duration::zero());
  if (attempt.outcome == request_outcome::unknown && (attempt.status != 0 || attempt.is_response_unusable)) {
    if (++unknown_responses_ == unknown_responses_max) return std::nullopt;
    delay = std::max(delay, after_unknown_.next(random01));
  }
  if (delay >= time_left) return std::nullopt;
  return delay;
}

}  // namespace bulwark::fronts
