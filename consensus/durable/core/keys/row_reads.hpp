// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "bulwark/consensus/core/key_rows.hpp"
#include "core/table/cached_rows.hpp"
#include "host_context.hpp"
#include "row_revisions.hpp"

namespace bulwark::consensus::keys {

enum class row_source : std::uint8_t {
  replica,  ///< The node's own replica may lag, or be missing.
  leader,   ///< A linearizable query has everything that the host knows to be saved.
};

struct cold_read {
  std::uint64_t number = 0;
  read_rows query;
};

/// Owns the reads of a host: keys that wait for their records, lookups, and the search for due timers. Each
/// goes to the replica first. Before version 7 of the table, they go through the log instead.
///
/// Invariant: A row is taken only from a reply that has the last write of that row.
class row_reads {
 public:
  struct progress {
    std::vector<key_activation*> loaded;
    std::vector<key_activation*> with_row;  ///< These were loaded before.
    std::vector<std::shared_ptr<record_lookup>> looked_up;
    std::optional<due_timers> timers;
  };

  row_reads(const host_context& context, row_revisions& revisions)
      : context_{context}, revisions_{revisions} {}

  /// The key must stay active until it is read. A key or a lookup that has its record only learns its row.
  void add(key_activation& activation) { from_replica_.keys.push_back(&activation); }
  void add(std::shared_ptr<record_lookup> lookup) { from_replica_.lookups.push_back(std::move(lookup)); }
  /// Counts the keys whose records come from another node, or wait for the disk.
  [[nodiscard]] std::size_t slow_loads() const;
  /// Counts those that have been served since the last view.
  [[nodiscard]] std::size_t recent_slow_loads() const { return recent_slow_loads_; }

  /// Each source has one read in flight at a time.
  [[nodiscard]] bool needs_read(row_source source) const;
  [[nodiscard]] read_rows begin_read(row_source source, std::size_t bytes_max);
  /// An empty `found` stands for a failure.
  [[nodiscard]] progress end_read(row_source source, found_rows& found);
  /// Ends a read at the replica. Its cold rows wait for the disk apart from the others, and so delay none of
  /// them.
  [[nodiscard]] progress end_cached_read(cached_rows& cached);

  /// Several reads from the replica's disk may be in flight.
  [[nodiscard]] bool needs_cold_read() const;
  [[nodiscard]] cold_read begin_cold_read(std::size_t bytes_max);
  [[nodiscard]] progress end_cold_read(std::uint64_t number, found_rows& found);

  [[nodiscard]] bool needs_exchange() const { return !context_.table.has_rows() && from_replica_.has_rows(); }
  void fill(exchange& command, std::size_t bytes_max);
  /// Each view also begins a search for timers.
  [[nodiscard]] progress settle(view& reply);

 private:
  struct lane {
    [[nodiscard]] bool has_rows() const { return !keys.empty() || !lookups.empty(); }

    std::deque<key_activation*> keys;
    std::deque<std::shared_ptr<record_lookup>> lookups;
    bool wants_timers = false;
    bool is_reading = false, is_reading_timers = false, is_reading_expired = false;
  };

  [[nodiscard]] read_rows query_for(const lane& waiting, std::size_t bytes_max) const;
  [[nodiscard]] read_rows begin(lane& waiting, std::size_t bytes_max);
  [[nodiscard]] progress take(lane& waiting, found_rows& found);
  [[nodiscard]] bool wants_timers(const lane& waiting) const;
  void on_failed(lane& waiting);

  const host_context& context_;
  row_revisions& revisions_;
  lane from_replica_, from_disk_, from_leader_;
  std::map<std::uint64_t, lane> cold_reads_;
  std::uint64_t last_cold_read_ = 0;
  bool has_leader_failed_ = false;  ///< The leader is asked again after the next view.
  std::size_t recent_slow_loads_ = 0;
  std::size_t record_bytes_ = 0;  ///< The records that came through the log last had this size on average.
  std::size_t lookups_in_exchange_ = 0;
  bool wants_expired_ = false;
  instant next_period_{};
  std::uint64_t revision_of_last_period_ = 0;
};

}  // namespace bulwark::consensus::keys
