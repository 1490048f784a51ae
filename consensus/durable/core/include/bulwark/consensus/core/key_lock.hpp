// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/key_messages.hpp"

namespace bulwark::consensus::keys {

/// Decides how one key takes part in transactions.
///
///     free --acquire--> held --prepare--> prepared --commit or abort--> free
///                        \--abort, timeout, or prepare without a change--> free
///
/// A hold and its changes exist only in this object, so they may be lost at any time. A prepared change is
/// part of the key's record, and only the transaction's decision removes it.
class key_lock {
 public:
  /// Returns whether other messages and reminders must wait.
  [[nodiscard]] bool blocks(const kept_key& stored) const;
  [[nodiscard]] bool is_held() const { return hold_.has_value(); }
  /// @pre is_held()
  [[nodiscard]] const attempt_id& holder() const { return hold_->attempt; }
  [[nodiscard]] bool is_held_by(const attempt_id& attempt) const;
  /// Returns when the hold ends. If the key is prepared by then, it asks the arbiter.
  [[nodiscard]] instant deadline() const { return deadline_; }

  /// @pre !blocks(stored)
  void acquire(const attempt_id& attempt, instant deadline, const kept_key& stored);
  /// Returns the record as the holder sees it. Its outbox has only the holder's messages. @pre is_held()
  [[nodiscard]] const kept_key& working_copy() const { return hold_->working_copy; }
  /// Records the result of one of the holder's calls. @pre is_held()
  void record_call(kept_key after);

  /// These three describe the holder's calls. @pre is_held()
  [[nodiscard]] std::uint32_t calls() const { return hold_->calls; }
  [[nodiscard]] bool has_changed() const { return hold_->has_changed; }
  [[nodiscard]] kept_key after_commit(const kept_key& stored) const;
  /// Returns false unless the attempt has held the key throughout this many calls.
  [[nodiscard]] bool prepare(const attempt_id& attempt, std::uint32_t calls, kept_key& stored);
  /// These ignore an attempt that no longer has the key, so they may be repeated.
  static void commit(const attempt_id& attempt, kept_key& stored);
  void abort(const attempt_id& attempt, kept_key& stored);
  /// Ends a hold. It does not affect a prepared key.
  void release();

  /// Returns true once after changes were discarded, which the key's actor must then forget.
  [[nodiscard]] bool take_rollback() { return std::exchange(has_rolled_back_, false); }

 private:
  struct hold {
    attempt_id attempt;
    kept_key working_copy;
    std::uint32_t calls = 0;
    bool has_changed = false;
  };

  std::optional<hold> hold_;
  instant deadline_{};
  bool has_rolled_back_ = false;
};

}  // namespace bulwark::consensus::keys
