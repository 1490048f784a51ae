// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/tracing.hpp"

namespace bulwark::consensus::keys {

/// Splits the time that a request spends in a key host into spans, one for each phase.
class request_timeline {
 public:
  /// Ends the current phase and begins another, unless it is the same. `reason` says what the request waits
  /// for.
  void enter(std::string_view phase, std::string_view reason = {}, std::uint32_t node = 0) {
    if (!trace || (phase == phase_ && reason == reason_ && node == node_)) return;
    const auto now = steady_now();
    record(now);
    phase_ = phase;
    reason_ = reason;
    node_ = node;
    since_ = now;
  }

  void finish() const {
    if (trace) record(steady_now());
  }

  request_tracing::trace_context trace{};

 private:
  void record(instant now) const {
    if (phase_.empty()) return;
    request_tracing::span{trace, since_}.end(now - since_, false, [this] {
      const auto subject = node_ == 0 ? "" : 'n' + std::to_string(node_) + ' ';
      return request_tracing::span_text{std::string{phase_}, subject + std::string{reason_}};
    });
  }

  std::string_view phase_, reason_;  ///< These refer to string literals.
  std::uint32_t node_ = 0;
  instant since_{};
};

}  // namespace bulwark::consensus::keys
