// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "host_context.hpp"
#include "row_reads.hpp"

namespace bulwark::consensus::keys {

struct held_reply {
  key_request_ptr request;
  key_reply answer;
  std::uint64_t needed_exchange = 0;  ///< The reply also waits for the exchange with this number.
};

/// The outcome of an idempotent call, or a receipt. Its lookup knows which row it replaces.
struct unsaved_request {
  handled_request handled;
  std::shared_ptr<record_lookup> lookup;
};

/// A record that somebody else may save; see key_offers.
struct offered_record {
  kept_key stored;
  record_summary row{};
};

/// Holds a key's record, and knows how much of it the table has.
class key_record {
 public:
  [[nodiscard]] bool is_loaded() const { return stored_.has_value(); }
  [[nodiscard]] const kept_key& stored() const { return *stored_; }
  [[nodiscard]] bool knows_row() const { return row_.has_value(); }
  [[nodiscard]] bool awaits_row() const { return has_asked_for_row_ && !row_; }
  [[nodiscard]] bool is_saved() const { return !is_queued_ && !is_in_flight_; }
  /// Returns whether the table has these entries, once the save in flight has arrived.
  [[nodiscard]] bool will_have(const std::vector<index_entry>& entries) const {
    return row_ && row_->entries == entries;
  }
  [[nodiscard]] std::uint64_t token() const { return saved_.token; }
  /// The table has every change that was made together with a serial number up to this one.
  [[nodiscard]] outbox_position saved_through() const { return saved_; }
  /// A key, its elements and its stored replies are saved in one exchange, so the key must pause while they
  /// are large.
  [[nodiscard]] bool is_next_save_full() const { return handled_bytes_ >= 1u << 20; }

  [[nodiscard]] bool has_expired(std::int64_t uptime_ms) const {
    return is_saved() && row_ && row_->expires_ms != 0 && row_->expires_ms <= uptime_ms;
  }
  /// The table must have this record. Its `row` is unknown before version 7.
  void load(kept_key stored, std::optional<record_summary> row);
  /// Tells a key that was loaded before version 7 what its next save replaces.
  void learn_row(record_summary row, std::string state);

 private:
  friend class save_queue;

  [[nodiscard]] bool knows_replaced_rows() const;

  std::optional<kept_key> stored_;  ///< Its expiry time and its entries are kept in `row_` instead.
  // These two describe what the next save replaces.
  std::optional<record_summary> row_;
  std::optional<std::string> replaced_state_;  ///< If this is empty, the state is the same.
  outbox_position saved_;
  bool has_asked_for_row_ = false;
  bool is_queued_ = false;
  bool is_in_flight_ = false;
  // These go with the next save.
  std::vector<held_reply> replies_;
  std::vector<unsaved_request> handled_;
  std::vector<element_write> elements_;
  std::size_t handled_bytes_ = 0;  ///< This includes the elements.
  std::vector<dead_reminder> dead_reminders_;
};

/// Owns the unsaved changes of a host, the batch in flight, and the replies that wait for them.
///
/// Invariants: (1) A reply leaves only when the table has all earlier changes of its key, and when the host
///                 is known to have owned the key after the request arrived.
///             (2) A key's record is saved in the same exchange as its request records and dead reminders.
///             (3) Once the table has reached version 7, no save makes it read a row.
class save_queue {
 public:
  save_queue(const host_context& context, row_revisions& revisions, row_reads& reads)
      : context_{context}, revisions_{revisions}, reads_{reads} {}

  /// Tells the key its fencing token, which the table may raise without a move.
  void set_token(key_activation& activation, std::uint64_t token) const;
  /// Returns a number above those of all saves that have begun.
  [[nodiscard]] std::uint64_t next_serial() { return ++last_serial_; }

  /// Replaces the record, and gives new outbox entries their positions. The key must stay active until it
  /// is saved. Returns false, and saves nothing, if the record is the same.
  bool change(key_activation& activation, kept_key stored);
  /// Does the same for a change that nobody waits for. It causes no exchange before the next tick().
  void change_lazily(key_activation& activation, kept_key stored);
  void tick() { is_due_ = is_due_ || !queued_.empty(); }
  void add(key_activation& activation, unsaved_request request);
  void add(key_activation& activation, dead_reminder reminder);
  /// Saves the key even if it is unchanged.
  void enqueue(key_activation& activation);
  /// Reads the row of a key that was loaded before version 7. The key must stay active while it awaits that.
  void ask_for_row(key_activation& activation);
  /// Goes on with the saves that have waited for a read.
  void on_rows_read();
  void reply_when_saved(key_activation& activation, key_request_ptr request, key_reply answer);
  [[nodiscard]] std::uint64_t next_exchange() const { return exchanges_sent_ + 1; }

  // These three serve key_offers. @pre The key is saved, and knows its row.
  /// Completes the record, and returns the save that would store it.
  [[nodiscard]] record_change save_for(const key_activation& activation, offered_record& after);
  /// That save was applied in this revision.
  void adopt(key_activation& activation, offered_record after, std::uint64_t revision);
  /// That save may have been applied before this revision.
  void unload(key_activation& activation, std::uint64_t revision);

  [[nodiscard]] bool needs_exchange() const { return is_due_ || !unconfirmed_.empty(); }
  [[nodiscard]] std::vector<std::int64_t> take_near_reminders() { return std::exchange(near_reminders_, {}); }
  [[nodiscard]] std::size_t held_replies() const { return held_replies_; }
  [[nodiscard]] std::size_t replies_in_flight() const { return replies_in_flight_.size(); }

  /// Adds saves of about `bytes_max`, and returns their size. @pre No exchange is in flight.
  std::size_t fill(exchange& command, std::size_t bytes_max);
  /// The table has applied that exchange. Returns the keys that it has saved.
  [[nodiscard]] std::vector<key_activation*> settle();
  void abandon(const host_error& cause) const;

 private:
  void number_outbox(const key_activation& activation, kept_key& stored);
  /// Sets `row` to the summary of the result.
  [[nodiscard]] record_change make_save(const key_activation& activation, kept_key stored,
                                        record_summary& row) const;
  void note_write(const key_activation& activation, std::uint64_t revision);
  /// Returns the size of the save.
  std::size_t add_save(key_activation& activation, exchange& command) const;
  void add_request(unsaved_request request, exchange& command) const;
  void release(held_reply held);

  const host_context& context_;
  row_revisions& revisions_;
  row_reads& reads_;
  std::deque<key_activation*> queued_;
  /// These count as queued. They were loaded before version 7, and wait to learn which rows they replace.
  std::deque<key_activation*> awaiting_rows_;
  bool is_due_ = false;              ///< An exchange should begin now.
  std::uint64_t adopted_bytes_ = 0;  ///< Offers have added this much since the last exchange.
  std::vector<key_activation*> in_flight_;
  std::vector<held_reply> replies_in_flight_;
  std::vector<held_reply> unconfirmed_;  ///< These wait only for the next exchange.
  std::vector<std::int64_t> near_reminders_;
  std::uint64_t exchanges_sent_ = 0, exchanges_answered_ = 0;
  std::size_t held_replies_ = 0;  ///< This includes the replies in flight.
  std::uint64_t last_serial_ = context_.settings.first_number;
  std::uint64_t serial_in_flight_ = 0;
};

}  // namespace bulwark::consensus::keys
