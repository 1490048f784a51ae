// SPDX-License-Identifier: BSD-3-Clause
#include "key_refresh.hpp"

namespace bulwark::logins {

key_refresh::decision key_refresh::on_token(bool is_signed, instant now) {
  // Fetching early keeps the requests of a busy node from ever waiting.
  const bool wants_keys = !is_signed || !is_younger_than(max_age_ - max_age_ / 5, now);
  const bool starts_fetch = wants_keys && !is_fetching_ && now >= next_fetch_at_;
  if (starts_fetch) is_fetching_ = true;
  // In an outage, each fetch may take until its timeout, so the old keys decide at once. An idle node does
  // not know whether the outage has ended.
  const bool has_just_failed = is_in_outage() && now < next_fetch_at_ + outage_memory;
  if (is_signed && is_younger_than(has_just_failed ? max_age_in_outage_ : max_age_, now))
    return {token_verdict::accept, starts_fetch};
  return {is_fetching_ ? token_verdict::wait : after_waiting(is_signed, now), starts_fetch};
}

token_verdict key_refresh::after_waiting(bool is_signed, instant now) const {
  if (is_signed && is_younger_than(max_age_in_outage_, now)) return token_verdict::accept;
  return is_in_outage() ? token_verdict::unavailable : token_verdict::refuse;
}

void key_refresh::on_fetched(instant now) {
  is_fetching_ = false;
  fetched_at_ = now;
  next_fetch_at_ = now + std::min(cooldown, max_age_ / 2);
  delays_.reset();
}

void key_refresh::on_fetch_failed(instant now, double random01) {
  is_fetching_ = false;
  next_fetch_at_ = now + delays_.next(random01);
}

}  // namespace bulwark::logins
