// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_addr.hpp>
#include <caf/actor_control_block.hpp>
#include <caf/message_id.hpp>
#include <cstdint>
#include <memory>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/core/trace_context.hpp"

namespace bulwark {

/// Holds the deadline and the requester of a request. CAF's own requests do not carry such a context.
struct request_context {
  instant deadline = instant::max();
  caf::actor_addr asker{};
  /// The request that the requester is itself handling, or null.
  std::shared_ptr<const request_context> above{};
  /// Identifies the handler of a keyed actor that waits for the answer, to detect deadlocks. Only hosts of
  /// keys know its type.
  std::shared_ptr<const void> keyed_turn{};
  request_tracing::trace_context trace{};
  /// The receiver records its waiting and handling time from this moment on, unless it is zero.
  instant sent_at{};

  /// Returns whether the sender of this request or of a parent request has exited. It is thread-safe.
  [[nodiscard]] bool is_abandoned() const;
};
using errand = request_context;  ///< Release 0.2.0 used this name.
using request_context_ptr = std::shared_ptr<const request_context>;
using errand_ptr = request_context_ptr;  ///< Release 0.2.0 used this name.

/// Makes the context of one request available to errand_of() during the lifetime of this object. The sender
/// of the request owns it.
class request_context_registration {
 public:
  request_context_registration() = default;
  request_context_registration(caf::actor_addr sender, caf::message_id request, request_context_ptr context);
  request_context_registration(request_context_registration&& other) noexcept;
  request_context_registration& operator=(request_context_registration&& other) noexcept;
  ~request_context_registration();

  /// Call this when the sender stops waiting. The request may still be in a mailbox, so the most recent few
  /// thousand such contexts stay available after their registrations are destroyed.
  void give_up();

 private:
  const void* sender_ = nullptr;
  std::uint64_t number_ = 0;
};
using errand_note = request_context_registration;  ///< Release 0.2.0 used this name.

/// Returns the context of a request, or null if none is registered. It may be called from any thread and
/// under any lock.
[[nodiscard]] request_context_ptr errand_of(const caf::strong_actor_ptr& sender, caf::message_id request);

}  // namespace bulwark
