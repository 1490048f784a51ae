// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>

#include "bulwark/actors/core/backoff.hpp"
#include "bulwark/actors/core/time.hpp"

namespace bulwark::logins {

enum class token_verdict : std::uint8_t {
  accept,
  refuse,
  wait,         ///< Decide again when the fetch has ended.
  unavailable,  ///< The keys that could decide cannot be fetched.
};

/// Decides when a provider's keys are fetched, and when a token waits for them. It does no I/O.
class key_refresh {
 public:
  /// Forged tokens cause at most one fetch in this time.
  static constexpr duration cooldown = std::chrono::seconds{5};
  /// An outage is assumed to go on for this long after the next fetch is due.
  static constexpr duration outage_memory = std::chrono::seconds{30};

  key_refresh(duration max_age, duration max_age_in_outage)
      : max_age_{max_age}, max_age_in_outage_{std::max(max_age, max_age_in_outage)} {}

  struct decision {
    token_verdict verdict;
    bool starts_fetch = false;  ///< The caller must start one, and report its end.
  };

  /// `is_signed` says whether one of the known keys has signed the token.
  [[nodiscard]] decision on_token(bool is_signed, instant now);
  /// Decides about a token that has waited for the fetch that has just ended.
  [[nodiscard]] token_verdict after_waiting(bool is_signed, instant now) const;

  void on_fetched(instant now);
  void on_fetch_failed(instant now, double random01);

 private:
  [[nodiscard]] bool is_younger_than(duration age, instant now) const {
    return fetched_at_ && now - *fetched_at_ < age;
  }
  [[nodiscard]] bool is_in_outage() const { return delays_.attempts() > 0; }

  duration max_age_, max_age_in_outage_;
  std::optional<instant> fetched_at_;
  instant next_fetch_at_ = instant::min();
  backoff delays_{{.initial = std::chrono::seconds{1}, .max = std::chrono::seconds{30}}};
  bool is_fetching_ = false;
};

}  // namespace bulwark::logins
