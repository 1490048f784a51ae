// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/crash_policy.hpp"
#include "bulwark/consensus/core/key_extension.hpp"

namespace bulwark::consensus::keys {

/// Applies the crash_policy to the entries of one outbox. This header is internal and is not installed.
///
/// A message may crash the sender's own node. So every attempt but the first is counted in the entry and
/// saved before it begins, and the count is taken back if the attempt ends well. An entry from an earlier
/// host has had its first attempt. The functions change the entry, which the caller must then save.
class outbox_crashes {
 public:
  struct moment {
    instant now{};
    std::int64_t now_ms = 0;
    outbox_position saved{};        ///< The host's token, and the serial number of its last complete save.
    std::uint64_t next_serial = 0;  ///< No save that has begun has reached this number.
  };

  struct verdict {
    bool may_send = false;
    instant ask_again_at{};  ///< This is instant::max() for a dead letter.
    std::uint8_t crashes = 0;
  };

  [[nodiscard]] verdict before_attempt(outgoing& entry, const moment& current);
  void after_failure(outgoing& entry, attempt_failure failure, instant now);

  /// Takes back the count of an attempt in progress, because the key moves in good order.
  void withdraw(outgoing& entry);

  /// The entry has left the outbox, or an operator has revived it.
  void forget(const outgoing& entry) { histories_.erase(entry.position); }

 private:
  struct history {
    std::uint8_t crashes = 0;  ///< This leaves out the attempt in progress.
    instant not_before{};
    std::uint64_t counted_by = 0;  ///< The serial number of the save that counts that attempt, or 0.
  };

  std::map<outbox_position, history> histories_;
};

}  // namespace bulwark::consensus::keys
