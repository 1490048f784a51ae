// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/actors/core/packed_value.hpp"
#include "bulwark/consensus/core/expiring_table.hpp"
#include "bulwark/consensus/core/lease_table.hpp"
#include "bulwark/consensus/core/schema_store.hpp"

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
  std::int64_t due_ms = 0;   ///< since 1970
  std::uint8_t crashes = 0;  ///< See crash_policy.hpp.

  friend bool operator==(const alarm&, const alarm&) = default;
};

/// How requests are remembered while some member runs a release without `records::requests`.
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
  /// If the state has returned to its default: the position of that in `records::defaults`, from 1.
  std::uint32_t default_version = 0;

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

/// Combines a key with the name of one of its requests or reminders.
[[nodiscard]] std::string scoped_name(std::string_view key, std::string_view name);

/// The outcome of a request with an idempotency key.
struct request_record {
  std::uint64_t message_type =
      0;  ///< A hash of the type's name. In a reply, 0 means that there is no record.
  packed answer{};
  std::int64_t expires_ms = 0;

  [[nodiscard]] std::size_t size() const noexcept { return answer.size(); }
  friend bool operator==(const request_record&, const request_record&) = default;
};

struct handled_request {
  std::string key{};
  std::string request{};
  request_record record{};
};

/// A reminder that no longer runs, because it crashed its process.
struct dead_reminder {
  std::string key{};
  std::string name{};
  std::int64_t since_ms = 0;

  friend bool operator==(const dead_reminder&, const dead_reminder&) = default;
};

struct table_usage {
  std::uint64_t key_bytes = 0;
  std::uint64_t request_bytes = 0;
  std::uint64_t dead_reminders = 0;
  dead_reminder first_dead_reminder{};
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

  // Version 2. These fields only arrive once all members know them.
  bool is_version_2 = false;
  std::vector<request_record> requests{};  ///< For the first lookups, and for at least one.
  std::vector<std::string> schemas{};      ///< All of them, or none if the host knows them.
  std::vector<packed> defaults{};          ///< Likewise.
  std::uint32_t untracked_default = 0;
  bool has_suspects = false;   ///< A reminder is due that must run in isolation.
  std::string isolated_key{};  ///< The key whose suspect may run now.
  table_usage usage{};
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

  // Version 2. These fields are dropped until all members know them.
  std::int64_t retention_ms = 0;  ///< How long requests are remembered. It is above 0 in version 2.
  std::vector<handled_request> handled{};
  std::vector<std::string> lookups{};  ///< The scoped names of requests.
  bool needs_room = false;             ///< Expired requests should be erased quickly.
  std::vector<std::string> schemas{};
  std::uint32_t known_schemas = 0;
  packed default_state{};  ///< Is empty once the table has it.
  std::uint32_t known_defaults = 0;
  bool may_isolate = false;  ///< No other part of the host's process runs a suspect.
};

struct dead_reminder_page {
  std::vector<dead_reminder> reminders{};
};
/// Gets up to 1000, starting at this key and name.
struct list_dead_reminders {
  using answer = dead_reminder_page;
  std::string key{};
  std::string name{};
};
struct delete_dead_reminder {
  using answer = bool;
  std::string key{};
  std::string name{};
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
  static constexpr bool is_shard = true;
  grant owner{};
  large_map<std::string, kept_key> keys{};
};

struct host_record {
  std::int64_t now_ms = 0;  ///< The time of its last exchange.
  std::string isolated_key{};
};

/// Keeps keys whose state has returned to its default from changing when a later release has another default.
struct default_history {
  static constexpr std::uint64_t states_bytes_max = 2u << 20;
  static constexpr std::uint64_t reset_bytes_max = 64u << 20;
  static constexpr std::size_t overhead_bytes = 80;

  /// Registers the default state of a host's release.
  void add(const packed& state);
  /// Notes the default version of a key that stores nothing else. Version 0 erases the note.
  void set(const std::string& key, std::uint32_t version);

  std::vector<packed> states{};
  large_map<std::string, std::uint32_t> reset_keys{};
  std::uint64_t reset_bytes = 0;
  std::uint32_t untracked = 0;  ///< The first version to which keys may have returned without a note, or 0.
};

/// What is saved of a table.
struct records {
  std::vector<shard> shards = std::vector<shard>(shard_count);
  lease_table roll{};
  std::set<std::uint64_t> draining{};  ///< hosts
  std::uint64_t version = 1;           ///< grows whenever a grant changes

  // Version 2
  std::map<std::uint64_t, host_record> hosts{};
  expiring_table<request_record> requests{};  ///< By scoped name.
  schema_store schemas{};
  default_history defaults{};
  std::map<std::string, dead_reminder> dead_reminders{};  ///< By scoped name.
};

}  // namespace bulwark::consensus::keys
