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

#include "bulwark/consensus/core/key_messages.hpp"

namespace bulwark::consensus::keys {

/// Which host runs which keys, and what each key keeps.
///
/// Owner:         one replica; not thread-safe
/// Invariants:    (1) a shard changes hands only when its host gives it up, leaves or is dismissed
///                (2) only the host that has a shard saves its keys
///                (3) hosts are asked to give shards up, one at a time, until no two differ by more than one
/// Deterministic: depends on `kept` and the commands alone
/// Bounds:        hosts let no key grow once bytes_max is reached
class key_table {
 public:
  /// Counted for each key besides its bytes: about what it takes in memory.
  static constexpr std::size_t overhead_bytes = 160;

  /// The bound must be the same at all replicas.
  explicit key_table(std::size_t bytes_max) : bytes_max_{bytes_max} {}
  key_table() : key_table{1u << 30} {}

  view apply(const exchange& what);
  bool apply(const delete_dead_reminder& command);
  [[nodiscard]] shares answer(const count&) const;
  [[nodiscard]] dead_reminder_page answer(const list_dead_reminders& query) const;

  /// To be set from outside only before the first call.
  records kept;

 private:
  /// Follows from `kept`.
  struct index {
    using schedule = std::set<std::pair<std::int64_t, std::string>>;
    /// By shard, the first reminder of each key.
    std::vector<schedule> alarms{shard_count}, suspects{shard_count};
    std::size_t bytes = 0;

    void add(const std::string& key, const kept_key& one);
    void remove(const std::string& key, const kept_key& one);
    schedule& schedule_of(const std::string& key, const alarm& first);
  };

  index& indexed() const;
  void obey(const exchange& what);
  void store(const save& what);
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

  void free_all_of(std::uint64_t host);
  void free(shard& one);
  /// How many shards each has that takes some.
  [[nodiscard]] std::map<std::uint64_t, std::uint32_t> loads() const;
  void grant_free_shards();
  [[nodiscard]] std::vector<std::uint32_t> surplus_of(std::uint64_t host) const;

  std::size_t bytes_max_;
  mutable std::optional<index> index_;
};

}  // namespace bulwark::consensus::keys
