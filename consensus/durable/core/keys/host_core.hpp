// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>

#include "key_scheduler.hpp"
#include "turn_result.hpp"

namespace bulwark::consensus::keys {

/// Decides everything about the keys that one host runs. Events come in through its functions, and its
/// decisions go out through host_effects and fill(). README.md in this folder lists its parts.
///
/// Owner:         One host owns it. It is not thread-safe.
/// Deterministic: It reads no clock. Its owner calls observe() before each event.
class host_core {
 public:
  host_core(host_settings settings, host_effects& effects, std::uint64_t host);
  host_core(const host_core&) = delete;
  host_core& operator=(const host_core&) = delete;

  void observe(const host_moment& moment) { context_.moment = moment; }
  [[nodiscard]] const host_context& context() const { return context_; }
  [[nodiscard]] const host_shards& shards() const { return parts_.shards; }

  // -- requests and handlers

  [[nodiscard]] bool accepts(const key_request& request) const { return scheduler_.accepts(request); }
  /// @pre accepts(request)
  void admit(key_request_ptr request);

  /// Returns null if the key is not active.
  [[nodiscard]] const key_activation* find(const std::string& key) { return parts_.shards.find(key); }
  /// @pre The key's actor is still busy. Otherwise its turn has been aborted.
  void on_turn_finished(const std::string& key, turn_result result);
  /// Each actor must cause this once, as its last event. A turn in progress fails with a handler_reply.
  void on_actor_exited(const std::string& key);

  // -- work without a request

  /// Enforces time limits, and stops idle actors above `awake_max`.
  void tick(std::size_t awake_max);
  /// Takes the last entry of a transmission. Returns how often its receiver has failed in a row.
  std::uint32_t on_transmitted(const std::string& key, const outgoing& entry,
                               std::optional<attempt_failure> failure);
  /// These take the results of host_effects::find_unfinished_keys().
  void on_unfinished_key(const std::string& key);
  void on_search_failed() { parts_.shards.count_all_as_newly_served(); }

  // -- reads; see row_reads

  [[nodiscard]] bool needs_read(row_source source) const { return parts_.reads.needs_read(source); }
  [[nodiscard]] read_rows begin_read(row_source source, std::size_t bytes_max);
  void end_read(row_source source, found_rows found);
  void end_cached_read(cached_rows cached);
  [[nodiscard]] bool needs_cold_read() const { return parts_.reads.needs_cold_read(); }
  [[nodiscard]] cold_read begin_cold_read(std::size_t bytes_max);
  void end_cold_read(std::uint64_t number, found_rows found);

  // -- the results of the questions of host_effects, which are empty after a failure

  void on_stale_keys(std::uint64_t question, std::optional<key_data::checked_rows> found);
  void on_elements(const std::string& key, std::uint64_t question,
                   const std::optional<key_data::element_page>& page);
  void on_owners_found(const std::string& key, std::uint64_t question,
                       const std::optional<key_data::found_entries>& found);

  // -- exchanges with the table, of which one is in flight at a time

  /// Returns whether keys wait for an exchange. Shards that are being released may need one, too.
  [[nodiscard]] bool needs_exchange() const;
  /// Returns the due times of newly saved reminders that the next renewal might find too late.
  [[nodiscard]] std::vector<std::int64_t> take_near_reminders() { return parts_.saves.take_near_reminders(); }
  /// Counts the requests that wait for a load or a save, and those of them that this view lets go on.
  [[nodiscard]] std::size_t waiting_for_storage() const {
    return parts_.reads.slow_loads() + parts_.saves.held_replies();
  }
  [[nodiscard]] std::size_t served_by(const view& reply) const {
    return reply.loaded.size() + parts_.saves.replies_in_flight();
  }
  [[nodiscard]] std::size_t served_before_view() const { return parts_.reads.recent_slow_loads(); }
  /// Adds saves and loads of about `bytes_max`, and returns the size of the saves.
  std::size_t fill(exchange& command, std::size_t bytes_max);
  /// Takes the reply to that exchange, and completes its suspects. See table_facts for `erased_state`.
  /// @pre !reply.is_dismissed
  void settle(view& reply, instant lease_end, packed erased_state);

  // -- giving up shards

  /// A shard with a stuck actor is not released, so that its other keys go on.
  void release(std::uint32_t shard);
  /// Releases all shards for good. An exchange then sets `leaves`.
  void leave();
  /// Starts again under this ID. @pre The table has taken all shards back.
  void rejoin(std::uint64_t host) { parts_.shards.reset(host); }
  /// Kills all actors, and fails all requests. This must be the last event.
  void abandon();

 private:
  void advance_all(const std::vector<key_activation*>& keys);
  void go_on(row_reads::progress made);
  void update_entries(const index_builder::updates& stale);
  void on_timer(const std::string& key, request_kind kind);

  host_context context_;
  host_parts parts_{context_};
  key_scheduler scheduler_{parts_};
  // These are from the exchange in flight.
  std::int64_t sent_ms_ = 0, request_retention_ms_ = 0;
  bool may_isolate_ = false;
};

}  // namespace bulwark::consensus::keys
