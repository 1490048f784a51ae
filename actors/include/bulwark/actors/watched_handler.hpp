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

/// How the handlers of an actor have blocked: taken 20 ms or more for a message, whatever they did. The
/// message that it is at counts with its time so far. Exact to a tick of the kernel, 1 to 10 ms.
struct blocking_stats {
  std::uint64_t times = 0;
  std::uint64_t total_ms = 0;
  std::uint64_t longest_ms = 0;
  std::uint64_t now_ms = 0;  ///< at the present message; 0 if that does not block
  std::string message{};     ///< type of the present message if that blocks, or else of the longest

  /// Counts in what is over.
  void add(const blocking_stats& earlier);
};
BULWARK_OBJECT(blocking_stats, BULWARK_FIELD(times), BULWARK_FIELD(total_ms), BULWARK_FIELD(longest_ms),
               BULWARK_FIELD(now_ms), BULWARK_FIELD(message))

/// To the supervisor of an actor whose handler holds a thread of the scheduler, and again when it returns.
struct handler_blocked {
  caf::actor_addr who;
  std::string message;  ///< its type
  duration length{};
  bool is_over = false;
};

/// The part of a service_actor by which other threads see what its handler is at, and answer for it if it
/// never returns. While they do, the handler may go on, but not return.
///
/// Thread-safety: enter() and leave() are for the actor, the rest is for any thread.
class watched_handler {
 public:
  /// Somebody who waits for an answer.
  struct asker {
    caf::strong_actor_ptr who;
    caf::message_id request;
  };
  using promise_note = std::list<asker>::iterator;

  explicit watched_handler(service_actor& of) : actor_{of} {}

  /// `is_timed`: false where time is virtual, or of no interest.
  void enter(const caf::mailbox_element& element, bool is_timed) noexcept;
  void leave();

  /// Of the request that it is at, whatever its handler has done to that. For the actor.
  [[nodiscard]] const asker& present_asker() const noexcept { return asker_; }

  /// For reply_promise: one that waits beyond the handler of its request, until it is forgotten.
  [[nodiscard]] promise_note note_promise(asker to);
  void forget_promise(promise_note which);

  /// How long it has been at its message at least; zero if it is at none.
  [[nodiscard]] duration busy_for();
  [[nodiscard]] blocking_stats blocking();

  /// Who gets handler_blocked. Without one, it is logged.
  void report_to(caf::actor_addr supervisor);
  /// Reports a message that has taken 100 ms; within a minute after that, only one that takes twice as long.
  void report_if_blocked();

  /// If the actor is within a handler: gives `problem` to all who wait for that or for a promise, and calls
  /// `meanwhile`, which may use the mailbox.
  void fail_askers(const caf::error& problem, const std::function<void()>& meanwhile);

 private:
  enum class phase : std::uint8_t { outside, inside, pinned };
  class pin;

  [[nodiscard]] duration elapsed() const;
  [[nodiscard]] std::string message_text() const;
  [[nodiscard]] blocking_stats this_message(duration length) const;
  void report(duration length, bool is_over);

  service_actor& actor_;
  std::atomic<phase> phase_{phase::outside};

  // Of the actor while it is outside, of whoever has pinned it while it is inside:
  bool is_answer_ = false;
  bool is_reported_ = false;
  asker asker_;
  detail::part_type type_{};  ///< of the first part of the message
  duration began_{};          ///< zero: not timed
  duration quiet_until_{};
  duration reported_{};  ///< how long the last message took that was

  std::mutex mutex_;
  caf::actor_addr supervisor_;
  std::list<asker> promises_;
  std::unique_ptr<blocking_stats> past_;  ///< null for most
};

}  // namespace bulwark

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::handler_blocked)
