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
#include "bulwark/consensus/core/key_extension.hpp"
#include "bulwark/consensus/core/key_indexes.hpp"
#include "bulwark/consensus/core/key_record.hpp"
#include "bulwark/consensus/core/lease_table.hpp"
#include "bulwark/consensus/core/migration.hpp"
#include "bulwark/consensus/core/schema_store.hpp"

/// Defines the records, commands, queries and replies of a key_table. They are stored in logs and snapshots,
/// so fields may only be appended.
namespace bulwark::consensus::keys {

/// Names the host that may run the keys of a shard.
struct grant {
  std::uint64_t host = 0;  ///< The id of the lease holder, or 0 if the shard is unassigned.
  std::uint32_t node = 0;
  std::uint64_t token = 0;  ///< The fencing token, which increases with each grant.
};

/// Combines a key with the name of one of its requests or reminders.
[[nodiscard]] std::string scoped_name(std::string_view key, std::string_view name);

/// Returns the ID of the receipt that a key stores for the messages of one sender. No scoped_name() equals
/// it.
[[nodiscard]] std::string receipt_name(std::string_view key, std::string_view sender);

/// The outcome of a request with an idempotency key.
struct request_record {
  /// A hash of the type's name. In a reply, 0 means that there is no record.
  std::uint64_t message_type = 0;
  packed answer{};
  std::int64_t expires_ms = 0;
  outbox_position delivered{};  ///< In a receipt, this is the sender's last message that was applied.

  [[nodiscard]] std::size_t size() const noexcept { return answer.size(); }
  friend bool operator==(const request_record&, const request_record&) = default;
};

/// Describes a stored request_record.
struct request_summary {
  std::uint32_t bytes = 0;  ///< This includes the overhead. It is 0 if there is no record.
  std::int64_t expires_ms = 0;

  friend bool operator==(const request_summary&, const request_summary&) = default;
};

/// Does the same for a request or a receipt.
struct request_change {
  std::string id{};  ///< A scoped_name() or a receipt_name().
  request_summary replaces{};
  request_record record{};  ///< An empty record erases the row.
};

struct handled_request {
  std::string key{};
  std::string request{};
  request_record record{};
  bool is_receipt = false;  ///< `request` is then the sender.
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
  std::uint64_t prepared_keys = 0;
  std::uint64_t outbox_messages = 0;
  std::uint64_t dead_messages = 0;  ///< It was added in version 6.
};

/// Each kind of row expires by its own clock.
struct table_clocks {
  std::int64_t requests_ms = 0;  ///< The lower median of the hosts' times of day.
  std::int64_t receipts_ms = 0;
  std::int64_t keys_ms = 0;  ///< See records::uptime_ms.
};

/// Has what version 7 has added to a view.
struct view_extension {
  /// See records::revision. If it is above 0, the host reads its rows and finds its due reminders by itself.
  std::uint64_t revision = 0;
  table_clocks clocks{};
  bool are_resets_full = false;                    ///< default_history::reset_keys has no room for more.
  std::vector<std::uint64_t> preemptible_hosts{};  ///< See exchange_extension::is_preemptible.
  /// The value of the host's guard, or 0. It comes from the joint command that has carried the exchange.
  std::uint64_t guard = 0;
  // Version 9
  bool is_version_9 = false;
  std::uint64_t catalog_version = 0;
  std::vector<index_definition> indexes{};  ///< It is empty if the host knows this version of the catalog.
  migration::shard_mask unbuilt_shards = 0;
};

/// The reply to a host's exchange.
struct view {
  bool is_dismissed = false;    ///< The host was evicted and has lost its shards. The exchange had no effect.
  std::uint64_t version = 0;    ///< The version of the grants.
  std::vector<grant> grants{};  ///< The grant of each shard. It is empty if the host knows this version.
  /// The records for a prefix of exchange::loads. The first load is always served.
  std::vector<kept_key> loaded{};
  std::vector<std::string> due{};           ///< The keys of this host that have a due reminder.
  std::vector<std::uint32_t> to_give_up{};  ///< The shards that the host should release.
  std::vector<holder> hosts{};
  bool is_full = false;  ///< The table has reached its size limit, so no key may grow.

  // Version 2. These fields only arrive once all members know them.
  bool is_version_2 = false;
  /// The records for a prefix of exchange::lookups. The first lookup is always served.
  std::vector<request_record> requests{};
  std::vector<std::string> schemas{};  ///< All schemas, or none if the host knows them.
  std::vector<packed> defaults{};      ///< All default states, or none if the host knows them.
  std::uint32_t untracked_default = 0;
  bool has_suspects = false;   ///< A reminder is due that must run in isolation.
  std::string isolated_key{};  ///< The key whose suspect may run now.
  table_usage usage{};

  // Version 3
  bool is_version_3 = false;
  std::uint64_t unfinished_shards = 0;  ///< A bit is set for each shard that has unfinished keys.

  // Version 5
  bool is_partition = false;
  bool is_migrating = false;  ///< The root is moving its shards to partitions.
  bool has_migrated = false;  ///< All shards have left the root, which needs no hosts any more.

  // Version 6
  bool is_version_6 = false;

  // Version 7
  view_extension extension{};
};

/// Has what version 7 has added to an exchange.
struct exchange_extension {
  bool knows_rows = false;  ///< The first such exchange switches the table to version 7.
  /// These two replace exchange::saves and exchange::handled for the rows that the host has read by itself.
  std::vector<record_change> records{};
  std::vector<request_change> requests{};
  std::uint32_t untracked_default = 0;  ///< A key has returned to this default without a note.
  bool is_preemptible = false;  ///< The host's replies stay correct if it is evicted during its lease.
  bool is_renewal = false;  ///< Nothing waits for the reply, so it may wait for the renewals of other hosts.
  bool renews_guard = false;  ///< Commits that rely on the host's earlier offers must fail from now on.
  // Version 9
  bool knows_version_9 = false;  ///< The host has had a view of this version.
  std::uint64_t known_catalog = 0;
  std::vector<index_definition> declared{};
  index_progress progress{};
};

/// Renews a host's lease, saves and loads keys and releases shards, all in one command.
struct exchange {
  using answer = view;
  holder host{};
  std::int64_t now_ms = 0;
  std::uint64_t known_version = 0;
  std::vector<save> saves{};
  std::vector<std::string> loads{};
  /// The shards that the host releases. None of their keys is active.
  std::vector<std::uint32_t> given_up{};
  std::vector<holder> silent{};
  bool drains = false;  ///< The host accepts no shards, and releases its own if other hosts can take them.
  bool leaves = false;  ///< The host stops. None of its keys is active.

  // Version 2. These fields are dropped until all members know them.
  std::int64_t retention_ms = 0;  ///< How long requests are remembered. It is above 0 in version 2.
  std::vector<handled_request> handled{};
  std::vector<std::string> lookups{};  ///< The scoped names of requests.
  bool needs_room = false;             ///< Expired requests should be erased quickly.
  std::vector<std::string> schemas{};
  std::uint32_t known_schemas = 0;
  packed default_state{};  ///< The host's default state. It is empty once the table has it.
  std::uint32_t known_defaults = 0;
  bool may_isolate = false;  ///< No other part of the host's process runs a suspect.

  // Version 3
  std::int64_t receipt_retention_ms = 0;  ///< It is above 0 in version 3.

  // Version 5
  bool keeps_receipts = false;  ///< Some partition is down, so its keys cannot repeat their messages.

  // Version 6
  /// New fencing tokens are above this number, which follows the time of day. So they keep increasing even if
  /// the table is dropped, or restored from an older backup than the tables that have seen its tokens.
  std::uint64_t token_floor = 0;
  std::vector<dead_reminder> dead_reminders{};  ///< These have crashed other nodes than their own.

  // Version 7
  exchange_extension extension{};
};

inline constexpr std::size_t dead_reminders_per_page = 1000;

struct dead_reminder_page {
  std::vector<dead_reminder> reminders{};
};
/// Lists up to 1000 dead-lettered reminders, starting at this key and name.
struct list_dead_reminders {
  using answer = dead_reminder_page;
  std::string key{};
  std::string name{};
  migration::shard_mask shards = migration::all_shards;
};
struct delete_dead_reminder {
  using answer = bool;
  std::string key{};
  std::string name{};
};

struct host_share {
  std::uint32_t node = 0;
  std::uint32_t shards = 0;
  std::uint64_t keys = 0;  ///< The number of stored keys.
};
struct shares {
  std::vector<host_share> hosts{};  ///< Unassigned shards are listed under node 0.
  std::uint64_t bytes = 0;
};
struct count {
  using answer = shares;
  migration::shard_mask shards = migration::all_shards;
};

struct shard {
  static constexpr bool is_shard = true;
  grant owner{};
  large_map<std::string, kept_key> keys{};
  // Version 9
  large_map<std::string, std::string> elements{};  ///< These are the rows of collections and of the feed.
  feed_bounds feed{};
};

struct host_record {
  std::int64_t now_ms = 0;  ///< The time of its last exchange.
  std::string isolated_key{};
  bool is_preemptible = false;  ///< It was added in version 7.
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

/// The persistent state of a key_table.
struct records {
  std::vector<shard> shards = std::vector<shard>(shard_count);
  lease_table roll{};
  std::set<std::uint64_t> draining{};  ///< The ids of the hosts that are draining.
  std::uint64_t version = 1;           ///< Increases whenever a grant changes.

  // Version 2
  std::map<std::uint64_t, host_record> hosts{};
  expiring_table<request_record> requests{};  ///< The map key is a scoped_name().
  schema_store schemas{};
  default_history defaults{};
  std::map<std::string, dead_reminder> dead_reminders{};  ///< The map key is a scoped_name().

  // Version 3
  /// Counts only the time during which hosts were running. Receipts and keys expire by this clock, so an
  /// outage or the restore of an old backup cannot make a key forget a message that its sender still has to
  /// repeat.
  std::int64_t uptime_ms = 0;
  std::int64_t last_clock_ms = 0;
  expiring_table<request_record> receipts{};  ///< The map key is a receipt_name().

  // Version 5
  migration::progress migration_progress{};
  std::int64_t receipt_pause_ms = 0;  ///< This much of the uptime does not count for receipts.

  // Version 7
  /// Counts the exchanges and commits since the switch to version 7. From then on, only they change the rows
  /// of a shard that has a host.
  std::uint64_t revision = 0;
  // Version 9
  index_catalog catalog{};
};

/// Carries records of one shard to another table. Expiry times that refer to a table's own clocks are
/// relative here.
struct shard_page {
  using answer = migration::progress;
  migration::position from{};
  migration::position to{};
  bool is_last = false;
  std::uint64_t version = 0;  ///< No fencing token of the shard is higher.
  std::vector<std::string> schemas{};
  std::vector<packed> defaults{};
  std::uint32_t untracked_default = 0;
  std::vector<save> saves{};
  std::map<std::string, request_record> requests{};
  std::map<std::string, request_record> receipts{};
  std::vector<dead_reminder> dead_reminders{};
  // Version 9
  std::map<std::string, std::string> elements{};
  std::vector<stored_index> indexes{};  ///< Only the first page of a shard has these two.
  feed_bounds feed{};
};

}  // namespace bulwark::consensus::keys
