// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <string>

#include "bulwark/consensus/core/workflow_record.hpp"

namespace bulwark::consensus::workflows {

/// The answer to a signal. It is stored with the idempotency key, so a later sender of that key can tell
/// whether its own signal has had its effect.
struct signal_receipt {
  std::uint64_t call = 0;   ///< See send_signal::call.
  std::uint64_t nonce = 0;  ///< That of the workflow which has received the signal.
  std::uint64_t name_hash = 0;
  std::uint64_t form_hash = 0;
  std::uint64_t value_hash = 0;
  bool has_started = false;  ///< The signal has started the workflow.

  [[nodiscard]] static signal_receipt of(const send_signal& signal, std::uint64_t nonce, bool has_started);
  [[nodiscard]] static std::optional<signal_receipt> decode(const std::string& encoded);
  [[nodiscard]] std::string encode() const;

  /// Values from two versions of the application cannot be compared, and count as equal.
  [[nodiscard]] bool is_for(const send_signal& signal) const;
};

}  // namespace bulwark::consensus::workflows
