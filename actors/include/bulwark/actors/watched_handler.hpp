// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <caf/actor_addr.hpp>
#include <caf/allowed_unsafe_message_type.hpp>
#include <caf/fwd.hpp>
#include <caf/message_id.hpp>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <string>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/core/time.hpp"

namespace bulwark {

class service_actor;

/// Counts how the handlers of an actor have blocked. A handler blocks if it takes 20 ms or more for a
/// message, for any reason. The current message counts with its time so far. The resolution is one kernel
/// tick, 1 to 10 ms.
struct blocking_stats {
  std::uint64_t times = 0;
  std::uint64_t total_ms = 0;
  std::uint64_t longest_ms = 0;
  std::uint64_t now_ms = 0;  ///< The time spent on the current message, or 0 if it does not block.
  std::string message{};  ///< The type of the current message if it blocks, or else of the slowest message.

  /// Adds the statistics of handlers that have finished.
  void add(const blocking_stats& earlier);
};
BULWARK_OBJECT(blocking_stats, BULWARK_FIELD(times), BULWARK_FIELD(total_ms), BULWARK_FIELD(longest_ms),
               BULWARK_FIELD(now_ms), BULWARK_FIELD(message))

/// A supervisor receives this when a child's handler blocks a scheduler thread, and again when it returns.
struct handler_blocked {
  caf::actor_addr who;
  std::string message;  ///< The type of the message that is being handled.
  duration length{};
  bool is_over = false;
};

/// Lets other threads see which message a service_actor is handling, and answer its requests if the handler
/// never returns. While they do so, the handler keeps running but cannot return.
///
/// Thread-safety: only the actor calls enter(), leave() and present_asker(). The rest is thread-safe.
class watched_handler {
 public:
  /// Identifies a requester that waits for an answer.
  struct asker {
    caf::strong_actor_ptr who;
    caf::message_id request;
  };
  using promise_note = std::list<asker>::iterator;

  explicit watched_handler(service_actor& actor) : actor_{actor} {}

  /// `is_timed` is false if time is virtual or the duration is not needed.
  void enter(const caf::mailbox_element& element, bool is_timed) noexcept;
  void leave();

  /// Returns the sender of the current request, even if the handler has modified the mailbox element.
  [[nodiscard]] const asker& present_asker() const noexcept { return asker_; }

  /// Tracks a reply_promise, whose requester still waits after the handler returns, until forget_promise().
  [[nodiscard]] promise_note note_promise(asker requester);
  void forget_promise(promise_note promise);

  /// Returns a lower bound of the time spent on the current message, or zero if the actor is idle.
  [[nodiscard]] duration busy_for();
  [[nodiscard]] blocking_stats blocking();

  /// Sets the receiver of handler_blocked. Without a receiver, blocking is logged.
  void report_to(caf::actor_addr supervisor);
  /// Turns the reports off, for an actor whose job is to block. Statistics and time limits are not affected.
  void allow_blocking() noexcept { may_block_ = true; }
  /// Reports a message that has taken 100 ms. For a minute after a report, a message is reported only if it
  /// takes twice as long as the last reported one.
  void report_if_blocked();

  /// Does nothing unless the actor is in a handler. Calls `while_pinned`, which may use the mailbox, and then
  /// fails the current request and all open promises with `problem`.
  void fail_askers(const caf::error& problem, const std::function<void()>& while_pinned);

 private:
  enum class phase : std::uint8_t { outside, inside, pinned };
  class pin;

  [[nodiscard]] duration elapsed() const;
  [[nodiscard]] std::string message_text() const;
  [[nodiscard]] blocking_stats current_message_stats(duration length) const;
  void report(duration length, bool is_over);

  service_actor& actor_;
  std::atomic<phase> phase_{phase::outside};
  std::atomic<bool> may_block_{false};

  // Outside a handler, the actor owns these members. Inside a handler, the thread that holds the pin does.
  bool is_answer_ = false;
  bool is_reported_ = false;
  asker asker_;
  detail::part_type type_{};  ///< The type of the first value of the message.
  duration began_{};          ///< This is zero if the message is not timed.
  duration quiet_until_{};
  duration reported_{};  ///< The duration of the last reported message.

  std::mutex mutex_;
  caf::actor_addr supervisor_;
  std::list<asker> promises_;
  std::unique_ptr<blocking_stats> past_;  ///< This is null until a handler has blocked.
};

}  // namespace bulwark

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::handler_blocked)
