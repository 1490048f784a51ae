// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_addr.hpp>
#include <caf/actor_control_block.hpp>
#include <caf/message_id.hpp>
#include <cstdint>
#include <memory>

#include "bulwark/actors/core/time.hpp"

namespace bulwark {

/// What CAF's requests do not carry: until when an answer is of use, and to whom.
struct errand {
  instant deadline = instant::max();
  caf::actor_addr asker{};
  std::shared_ptr<const errand> above{};  ///< that the asker is at itself; may be null
  /// Identifies the handler of a keyed actor that waits for the answer, to detect deadlocks. Only hosts of
  /// keys know its type.
  std::shared_ptr<const void> keyed_turn{};

  /// Its asker has ended, or one above. Thread-safe.
  [[nodiscard]] bool is_abandoned() const;
};
using errand_ptr = std::shared_ptr<const errand>;

/// While it lives, errand_of() finds the errand of one request. Kept by whoever sends that in its own name.
class errand_note {
 public:
  errand_note() = default;
  errand_note(caf::actor_addr sender, caf::message_id request, errand_ptr what);
  errand_note(errand_note&& other) noexcept;
  errand_note& operator=(errand_note&& other) noexcept;
  ~errand_note();

  /// Its sender waits no longer, but the request may still lie in a mailbox: some thousands of such errands
  /// are found beyond their notes.
  void give_up();

 private:
  const void* sender_ = nullptr;
  std::uint64_t number_ = 0;
};

/// Null if none is noted. Any thread, and under any lock.
[[nodiscard]] errand_ptr errand_of(const caf::strong_actor_ptr& sender, caf::message_id request);

}  // namespace bulwark
