// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>

#include "bulwark/consensus/core/key_extension.hpp"

namespace bulwark::consensus::arbitration {

/// The one outcome of a named transaction. It is stored, so fields may only be appended.
struct decision {
  std::uint64_t token = 0;   ///< These two identify the attempt that has decided.
  std::uint64_t number = 0;  ///< This is 0 until the transaction is decided.
  bool is_committed = false;
  std::uint64_t keys_hash = 0;  ///< This detects a name that is reused for other keys.
  packed outcome{};             ///< The answer, or the error that has rejected the transaction.

  [[nodiscard]] bool is_made() const { return number != 0; }
  [[nodiscard]] bool is_by(const keys::attempt_id& attempt) const {
    return token == attempt.token && number == attempt.number;
  }
};

enum class resolution : std::uint8_t { committed, aborted, ask_again };

/// Lets at most one attempt decide a transaction. Open attempts are kept only in memory, so a new arbiter has
/// implicitly aborted all earlier ones. Its owner must save the decision before it reveals any result.
class arbiter {
 public:
  /// `token` is the fencing token of the arbiter's key.
  arbiter(decision& stored, std::uint64_t token) : decision_{stored}, token_{token} {}

  /// `number` must be random and not 0.
  void open(std::uint64_t number);
  /// Returns whether the proposal has become the decision.
  [[nodiscard]] bool decide(const decision& proposal);
  /// Tells a prepared key what became of an attempt. The attempt is aborted if it was still open.
  [[nodiscard]] resolution resolve(const keys::attempt_id& attempt);

 private:
  decision& decision_;
  const std::uint64_t token_;
  std::deque<std::uint64_t> open_attempts_;
};

}  // namespace bulwark::consensus::arbitration
