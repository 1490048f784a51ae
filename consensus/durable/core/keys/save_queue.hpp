// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "host_context.hpp"

namespace bulwark::consensus::keys {

struct held_reply {
  key_request_ptr request;
  key_reply answer;
};

/// Holds a key's record, and knows how much of it the table has.
class key_record {
 public:
  [[nodiscard]] bool is_loaded() const { return stored_.has_value(); }
  [[nodiscard]] const kept_key& stored() const { return *stored_; }
  [[nodiscard]] bool is_saved() const { return !is_queued_ && !is_in_flight_; }
  [[nodiscard]] std::uint64_t token() const { return saved_.token; }
  /// The table has every change that was made together with a serial number up to this one.
  [[nodiscard]] outbox_position saved_through() const { return saved_; }
  /// A key and its stored replies are saved in one exchange, so the key must pause while they are large.
  [[nodiscard]] bool is_next_save_full() const { return handled_bytes_ >= 1u << 20; }

  /// @pre !is_loaded()
  void load(kept_key stored) { stored_ = std::move(stored); }

 private:
  friend class save_queue;

  std::optional<kept_key> stored_;
  outbox_position saved_;
  bool is_queued_ = false;
  bool is_in_flight_ = false;
  // These go with the next save.
  std::vector<held_reply> replies_;
  std::vector<handled_request> handled_;
  std::size_t handled_bytes_ = 0;
  std::vector<dead_reminder> dead_reminders_;
};

/// Owns the unsaved changes of a host, the batch in flight, and the replies that wait for them.
///
/// Invariants: (1) A reply leaves only when the table has all earlier changes of its key, and when the host
///                 is known to have owned the key after the request arrived.
///             (2) A key's record is saved in the same exchange as its request records and dead reminders.
class save_queue {
 public:
  explicit save_queue(const host_context& context) : context_{context} {}

  /// Tells the key its fencing token, which the table may raise without a move.
  void set_token(key_activation& activation, std::uint64_t token) const;
  /// Returns a number above those of all saves that have begun.
  [[nodiscard]] std::uint64_t next_serial() { return ++last_serial_; }

  /// Replaces the record, and gives new outbox entries their positions. The key must stay active until it
  /// is saved. Returns false, and saves nothing, if the record is the same.
  bool change(key_activation& activation, kept_key stored);
  void add(key_activation& activation, handled_request handled);
  void add(key_activation& activation, dead_reminder reminder);
  /// Saves the key even if it is unchanged.
  void enqueue(key_activation& activation);
  void reply_when_saved(key_activation& activation, key_request_ptr request, key_reply answer);

  [[nodiscard]] bool needs_exchange() const { return !queued_.empty(); }
  [[nodiscard]] std::size_t held_replies() const { return held_replies_; }
  [[nodiscard]] std::size_t replies_in_flight() const { return replies_in_flight_.size(); }

  /// Adds saves of about `bytes_max`, and returns their size. @pre No exchange is in flight.
  std::size_t fill(exchange& command, std::size_t bytes_max);
  /// The table has applied that exchange. Returns the keys that it has saved.
  [[nodiscard]] std::vector<key_activation*> settle();
  void abandon(const host_error& cause) const;

 private:
  const host_context& context_;
  std::deque<key_activation*> queued_;
  std::vector<key_activation*> in_flight_;
  std::vector<held_reply> replies_in_flight_;
  std::size_t held_replies_ = 0;  ///< This includes the replies in flight.
  std::uint64_t last_serial_ = context_.settings.first_number;
  std::uint64_t serial_in_flight_ = 0;
};

}  // namespace bulwark::consensus::keys
