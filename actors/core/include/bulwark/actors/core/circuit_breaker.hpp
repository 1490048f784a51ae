// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <optional>

#include "bulwark/actors/core/policy_options.hpp"

namespace bulwark {

enum class circuit_state : std::uint8_t { closed, open, half_open };

/// Decides whether a dependency is worth calling. It is a pure state machine, and is not thread-safe.
class circuit_breaker {
 public:
  /// A result counts only in the state in which its call was admitted.
  using ticket = std::uint64_t;

  explicit circuit_breaker(const circuit_breaker_options& options) : options_{options} {}

  /// Returns nothing if the call is rejected. Otherwise the caller must pass the ticket to record().
  [[nodiscard]] std::optional<ticket> admit(instant now);
  void record(ticket admitted, call_verdict verdict, duration length, instant now);

  [[nodiscard]] bool is_current(ticket admitted) const { return admitted == epoch_; }
  [[nodiscard]] circuit_state state() const { return state_; }
  /// Returns how long a rejected caller should wait.
  [[nodiscard]] duration retry_after(instant now) const;
  /// Says why the circuit has last opened.
  [[nodiscard]] const std::string& cause() const { return cause_; }

 private:
  struct sample {
    bool has_failed;
    bool was_slow;
  };

  void add(sample latest, std::size_t window);
  void enter(circuit_state next);

  const circuit_breaker_options options_;
  circuit_state state_ = circuit_state::closed;
  ticket epoch_ = 0;
  std::deque<sample> samples_;
  std::uint32_t failures_ = 0, slow_calls_ = 0, trials_ = 0;
  duration pause_{};
  instant next_trial_{};
  std::string cause_;
};

}  // namespace bulwark
