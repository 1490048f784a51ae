// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bulwark/actors/core/packed_value.hpp"
#include "bulwark/consensus/core/roll_call.hpp"

/// What is replicated of a keyed service. All of it stands in logs and snapshots: fields are only ever
/// appended.
namespace bulwark::consensus::keys {

inline constexpr std::uint32_t shard_count = 64;
inline constexpr std::size_t key_bytes_max = 255;
inline constexpr std::size_t kept_bytes_max = 256u << 10;  ///< of one key, with its reminders

/// FNV-1a, folded; never changes.
[[nodiscard]] std::uint32_t shard_of(std::string_view key) noexcept;

struct alarm {
  std::string name{};
  std::int64_t due_ms = 0;  ///< since 1970

  friend bool operator==(const alarm&, const alarm&) = default;
};

/// Of a request that is not to be handled again.
struct given_answer {
  std::string request{};
  packed answer{};

  friend bool operator==(const given_answer&, const given_answer&) = default;
};

/// What outlives the actor of a key. An empty one is not stored.
struct kept_key {
  packed state{};                       ///< without a form: that of a new actor
  std::vector<alarm> alarms{};          ///< its reminders, the earliest first
  std::vector<given_answer> answers{};  ///< the oldest first

  [[nodiscard]] std::size_t size() const noexcept;
  friend bool operator==(const kept_key&, const kept_key&) = default;
};

struct save {
  std::string key{};
  kept_key what{};
};

/// Who may run the keys of a shard.
struct grant {
  std::uint64_t host = 0;  ///< id of a holder; 0: nobody
  std::uint32_t node = 0;
  std::uint64_t token = 0;  ///< higher with each grant
};

struct view {
  bool is_dismissed = false;                ///< nothing was done: its shards have gone to others
  std::uint64_t version = 0;                ///< of the grants
  std::vector<grant> grants{};              ///< by shard; empty if the host knows this version
  std::vector<kept_key> loaded{};           ///< the first of those that were asked for, one at least
  std::vector<std::string> due{};           ///< keys of this host with a reminder that is
  std::vector<std::uint32_t> to_give_up{};  ///< shards
  std::vector<holder> hosts{};
  bool is_full = false;  ///< no key is to grow
};

/// All that a host has to say, at once.
struct exchange {
  using answer = view;
  holder host{};
  std::int64_t now_ms = 0;
  std::uint64_t known_version = 0;
  std::vector<save> saves{};
  std::vector<std::string> loads{};
  std::vector<std::uint32_t> given_up{};  ///< shards of which nothing runs there any more
  std::vector<holder> silent{};
  bool drains = false;  ///< it takes no shard, and gives up all while others take them
  bool leaves = false;  ///< nothing runs there any more
};

struct host_share {
  std::uint32_t node = 0;
  std::uint32_t shards = 0;
  std::uint64_t keys = 0;  ///< that are stored
};
struct shares {
  std::vector<host_share> hosts{};  ///< node 0: what nobody has
  std::uint64_t bytes = 0;
};
struct count {
  using answer = shares;
};

struct shard {
  grant owner{};
  std::map<std::string, kept_key> keys{};
};

/// What is saved of a table.
struct records {
  std::vector<shard> shards = std::vector<shard>(shard_count);
  roll_call roll{};
  std::set<std::uint64_t> draining{};  ///< hosts
  std::uint64_t version = 1;           ///< grows whenever a grant changes
};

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
  [[nodiscard]] shares answer(const count&) const;

  /// To be set from outside only before the first call.
  records kept;

 private:
  /// Follows from `kept`.
  struct index {
    std::vector<std::set<std::pair<std::int64_t, std::string>>> alarms{shard_count};  ///< each key's first
    std::size_t bytes = 0;

    void add(const std::string& key, const kept_key& one);
    void remove(const std::string& key, const kept_key& one);
  };

  index& indexed() const;
  void obey(const exchange& what);
  void store(const save& what);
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
