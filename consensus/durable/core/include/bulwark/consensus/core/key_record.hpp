// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/actors/core/packed_value.hpp"
#include "bulwark/consensus/core/expiring_table.hpp"
#include "bulwark/consensus/core/key_extension.hpp"
#include "bulwark/consensus/core/key_indexes.hpp"
#include "bulwark/consensus/core/lease_table.hpp"

/// Defines the record of one key, and its changes. They are stored in logs and snapshots, so fields may only
/// be appended.
namespace bulwark::consensus::keys {

inline constexpr std::uint32_t shard_count = 64;
inline constexpr std::size_t key_bytes_max = 255;
/// The size limit of one key's state and reminders.
inline constexpr std::size_t kept_bytes_max = 256u << 10;

/// Returns the key's shard, from its folded FNV-1a hash. This mapping must never change.
[[nodiscard]] std::uint32_t shard_of(std::string_view key) noexcept;

/// Stores the reply to an idempotent request while some member runs a release without `records::requests`.
struct given_answer {
  std::string request{};
  packed answer{};

  friend bool operator==(const given_answer&, const given_answer&) = default;
};

/// The durable record of a key, which outlives its actor. An empty record is not stored.
struct kept_key {
  packed state{};                       ///< An empty `form` stands for the default state.
  std::vector<alarm> alarms{};          ///< The key's reminders, the earliest first.
  std::vector<given_answer> answers{};  ///< The stored replies, the oldest first.
  /// If the state has returned to its default, this is the 1-based position of that default in
  /// `records::defaults`.
  std::uint32_t default_version = 0;
  std::vector<key_extension> extensions{};  ///< There is at most one, and it is never empty.
  /// The first reminder may be running, so the key's next host counts a crash. It was added in version 7.
  bool is_reminding = false;
  std::vector<index_entry> entries{};  ///< They are sorted by name, and were added in version 9.

  [[nodiscard]] const key_extension& extension() const;
  template <class Change>
  void change_extension(Change change) {
    extensions.resize(1);
    change(extensions.front());
    if (extensions.front() == key_extension{}) extensions.clear();
  }

  [[nodiscard]] std::size_t size() const noexcept;
  friend bool operator==(const kept_key&, const kept_key&) = default;
};

enum class timer_kind : std::uint8_t { none, reminder, suspect };

/// Says which index rows a key's record has, and what it adds to the table's counters.
struct record_summary {
  std::uint32_t bytes = 0;  ///< This includes the overhead. It is 0 if the key has no record.
  bool is_reset = false;    ///< The key is in default_history::reset_keys instead.
  timer_kind timer = timer_kind::none;
  std::int64_t due_ms = 0;
  std::int64_t expires_ms = 0;
  std::string label{};
  std::uint32_t prepared = 0;
  std::uint32_t messages = 0;
  std::uint32_t dead_messages = 0;
  // Version 9
  std::vector<index_entry> entries{};
  std::uint64_t element_bytes = 0;
  bool has_claims = false;

  [[nodiscard]] bool is_unfinished() const { return prepared + messages > 0 || has_claims; }

  friend bool operator==(const record_summary&, const record_summary&) = default;
};

struct save {
  std::string key{};
  kept_key what{};
};

/// A save that the table can apply without reading the key's record. It came with version 7.
struct record_change {
  [[nodiscard]] std::size_t size() const noexcept;

  std::string key{};
  kept_key what{};
  record_summary replaces{};
  /// If this is not empty, it changes the bytes of the stored state, and `what` has none.
  std::string patch{};
  // Version 9
  std::vector<element_write> elements{};
  bool is_in_feed = false;  ///< The state has changed, and the change feed is on. There is no patch then.
};

}  // namespace bulwark::consensus::keys
