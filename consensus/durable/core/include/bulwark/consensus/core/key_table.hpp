// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "bulwark/consensus/core/key_listing.hpp"
#include "bulwark/consensus/core/key_messages.hpp"
#include "bulwark/consensus/core/key_rows.hpp"
#include "bulwark/consensus/core/key_scan_messages.hpp"

namespace bulwark::consensus::keys {

/// The state machine that assigns the shards of a keyed service to hosts and stores the state of each key.
///
/// Owner:         One replica owns the table. It is not thread-safe.
/// Invariants:    (1) A shard moves only when its host releases it, leaves or is evicted.
///                (2) Only the host that owns a shard can save its keys.
///                (3) Hosts are asked to release shards, one at a time, until their shard counts differ by
///                    at most one.
///                (4) From version 7 on, exchanges and commits read no row.
/// Deterministic: Results depend only on `kept` and the commands.
/// Bounds:        Hosts let no key grow once bytes_max is reached.
class key_table {
 public:
  /// The approximate memory overhead of a key, which is counted in addition to its bytes.
  static constexpr std::size_t overhead_bytes = 160;

  /// `bytes_max` must be the same on all replicas.
  explicit key_table(std::size_t bytes_max) : bytes_max_{bytes_max} {}
  key_table() : key_table{1u << 30} {}

  view apply(const exchange& command);
  std::uint64_t apply(const commit_saves& command);
  bool apply(const delete_dead_reminder& command);
  [[nodiscard]] found_rows answer(const read_rows& query) const;
  [[nodiscard]] shares answer(const count& query) const;
  [[nodiscard]] dead_reminder_page answer(const list_dead_reminders& query) const;
  [[nodiscard]] key_listing::key_page answer(const key_listing::list_keys& query) const;
  [[nodiscard]] key_scan::scan_reply answer(const key_scan::scan_query& query) const;

  // See migration.hpp.
  migration::progress apply(const migration::step& command);
  migration::progress apply(const shard_page& page);
  [[nodiscard]] migration::progress answer(const migration::read_progress&) const {
    return kept.migration_progress;
  }
  [[nodiscard]] shard_page answer(const migration::read_page& query) const;
  /// Replaces a shard by that of a partition, to restore a backup.
  void take_back(const key_table& partition, std::uint32_t shard);

  /// The index is built when it is first needed.
  [[nodiscard]] const row_index& index() const;

  /// The persistent state. Callers may set it only before the first command or query.
  records kept;

 protected:
  [[nodiscard]] row_index& index_to_change();

 private:
  std::size_t bytes_max_;
  mutable std::optional<row_index> index_;
};

}  // namespace bulwark::consensus::keys
