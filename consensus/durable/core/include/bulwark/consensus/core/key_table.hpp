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
#include "bulwark/consensus/core/key_scan_messages.hpp"

namespace bulwark::consensus::keys {

/// The state machine that assigns the shards of a keyed service to hosts and stores the state of each key.
///
/// Owner:         One replica owns the table. It is not thread-safe.
/// Invariants:    (1) A shard moves only when its host releases it, leaves or is evicted.
///                (2) Only the host that owns a shard can save its keys.
///                (3) Hosts are asked to release shards, one at a time, until their shard counts differ by
///                    at most one.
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
  bool apply(const delete_dead_reminder& command);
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

  /// The persistent state. Callers may set it only before the first command or query.
  records kept;

 private:
  /// The index is derived from `kept` and is not saved.
  struct index {
    using schedule = std::set<std::pair<std::int64_t, std::string>>;
    /// These hold the first reminder of each key, with one schedule per shard.
    std::vector<schedule> alarms{shard_count}, suspects{shard_count};
    std::size_t bytes = 0;
    schedule expiries{};
    std::vector<std::set<std::string>> unfinished{shard_count};
    std::map<std::string, std::set<std::string>> by_label{};
    std::uint64_t prepared_keys = 0;
    std::uint64_t outbox_messages = 0;
    std::uint64_t dead_messages = 0;

    void add(const std::string& key, const kept_key& stored);
    void remove(const std::string& key, const kept_key& stored);
    void add_extension(const std::string& key, const key_extension& extension);
    void remove_extension(const std::string& key, const key_extension& extension);
    schedule& schedule_of(const std::string& key, const alarm& first);
  };

  index& indexed() const;
  void execute(const exchange& command);
  void store(const save& update);
  [[nodiscard]] kept_key load(const std::string& key) const;
  [[nodiscard]] bool owns(std::uint64_t host, const std::string& key) const;
  [[nodiscard]] std::vector<std::string> due_keys(const std::vector<index::schedule>& schedules,
                                                  std::uint64_t host, std::int64_t now_ms) const;

  // Version 2
  void register_host(const exchange& command);
  void remember_requests(const exchange& command);
  void complete_view(const exchange& command, view& reply) const;
  /// Returns the lower median of the hosts' clocks, so that a single wrong clock expires nothing.
  [[nodiscard]] std::int64_t common_time(std::int64_t own_ms) const;
  void choose_suspect(const exchange& command);
  void blame_reminders(std::uint64_t lost_host, std::int64_t now_ms);

  // Version 3
  void advance_uptime(const exchange& command);
  void remember_receipts(const exchange& command);
  void set_expiry(key_extension& extension) const;
  void delete_expired_keys(std::size_t count_max);
  void describe_extensions(view& reply) const;

  // Version 5
  [[nodiscard]] std::int64_t receipt_clock_ms() const { return kept.uptime_ms - kept.receipt_pause_ms; }
  [[nodiscard]] shard_page page_at(const migration::position& from) const;
  void import_page(const shard_page& page);
  void erase_page(std::uint32_t shard);
  /// Stores a record without changing its expiry time.
  void put(const std::string& key, kept_key stored);
  /// Returns the shards that the host must release, to rebalance or because they are frozen.
  [[nodiscard]] std::vector<std::uint32_t> shards_to_give_up(std::uint64_t host) const;

  void free_all_of(std::uint64_t host);
  void free(shard& released);
  /// Returns the number of shards of each host that is not draining.
  [[nodiscard]] std::map<std::uint64_t, std::uint32_t> loads() const;
  void grant_free_shards(std::uint64_t token_floor);
  /// Gives new tokens to the shards that the host has had since before there was a floor.
  void raise_early_tokens(const exchange& command);
  [[nodiscard]] std::vector<std::uint32_t> surplus_of(std::uint64_t host) const;

  std::size_t bytes_max_;
  mutable std::optional<index> index_;
};

}  // namespace bulwark::consensus::keys
