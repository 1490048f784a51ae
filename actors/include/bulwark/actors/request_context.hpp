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
struct request_context {
  instant deadline = instant::max();
  caf::actor_addr asker{};
  std::shared_ptr<const request_context> above{};  ///< that the asker is at itself; may be null
  /// Identifies the handler of a keyed actor that waits for the answer, to detect deadlocks. Only hosts of
  /// keys know its type.
  std::shared_ptr<const void> keyed_turn{};

  /// Its asker has ended, or one above. Thread-safe.
  [[nodiscard]] bool is_abandoned() const;
};
using errand = request_context;  ///< Release 0.2.0 used this name.
using request_context_ptr = std::shared_ptr<const request_context>;
using errand_ptr = request_context_ptr;  ///< Release 0.2.0 used this name.

/// While it lives, errand_of() finds the request_context of one request. Kept by whoever sends that in its
/// own name.
class request_context_registration {
 public:
  request_context_registration() = default;
  request_context_registration(caf::actor_addr sender, caf::message_id request, request_context_ptr what);
  request_context_registration(request_context_registration&& other) noexcept;
  request_context_registration& operator=(request_context_registration&& other) noexcept;
  ~request_context_registration();

  /// Its sender waits no longer, but the request may still lie in a mailbox: some thousands of such errands
  /// are found beyond their notes.
  void give_up();

 private:
  const void* sender_ = nullptr;
  std::uint64_t number_ = 0;
};
using errand_note = request_context_registration;  ///< Release 0.2.0 used this name.

/// Null if none is noted. Any thread, and under any lock.
[[nodiscard]] request_context_ptr errand_of(const caf::strong_actor_ptr& sender, caf::message_id request);

}  // namespace bulwark
