// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/transaction_arbiter.hpp"

#include <algorithm>

namespace bulwark::consensus::arbitration {

void arbiter::open(std::uint64_t number) {
  constexpr std::size_t open_attempts_max = 256;
  if (open_attempts_.size() == open_attempts_max) open_attempts_.pop_front();
  open_attempts_.push_back(number);
}

bool arbiter::decide(const decision& proposal) {
  if (decision_.is_made()) return false;
  if (proposal.token != token_ || !std::ranges::contains(open_attempts_, proposal.number)) return false;
  decision_ = proposal;
  return true;
}

resolution arbiter::resolve(const keys::attempt_id& attempt) {
  // A former host does not know what its successor has decided. This check keeps atomicity free of clocks.
  if (attempt.token > token_) return resolution::ask_again;
  if (decision_.is_committed && decision_.is_by(attempt)) return resolution::committed;
  std::erase(open_attempts_, attempt.number);
  return resolution::aborted;
}

}  // namespace bulwark::consensus::arbitration
