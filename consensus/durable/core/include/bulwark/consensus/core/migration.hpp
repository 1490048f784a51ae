// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <optional>
#include <string>

/// Moves a key table or job table from the root group into partitions, shard by shard. These records are
/// stored in logs and snapshots, so fields may only be appended.
namespace bulwark::consensus::migration {

/// Has one bit for each shard. A job table consists of shard 0.
using shard_mask = std::uint64_t;
inline constexpr shard_mask all_shards = ~shard_mask{0};

[[nodiscard]] constexpr shard_mask mask_of(std::uint32_t shard) {
  return shard < 64 ? shard_mask{1} << shard : 0;
}
[[nodiscard]] constexpr bool contains(shard_mask shards, std::uint32_t shard) {
  return (shards & mask_of(shard)) != 0;
}

/// Points into the records of a shard, which are in several ordered maps.
struct position {
  std::uint32_t shard = 0;
  std::uint32_t section = 0;
  std::string key{};

  friend bool operator==(const position&, const position&) = default;
};

enum class action : std::uint8_t {
  freeze,  ///< The root makes the shard's host release it, and grants it to nobody.
  copy,    ///< The partition imports the next page.
  commit,  ///< The root stops answering for the shard. Backups take it from the partition from now on.
  open,    ///< The partition serves the shard.
  erase,   ///< The root deletes the next page.
  wait,    ///< The shard's host has not released it yet.
  none,
};

/// Each table stores how far its shards have come.
struct progress {
  // In the root
  shard_mask frozen = 0;
  shard_mask held = 0;  ///< These frozen shards still have a host.
  shard_mask moved = 0;
  shard_mask erased = 0;
  // In a partition
  bool is_partition = false;
  shard_mask copied = 0;
  shard_mask opened = 0;

  position next{};  ///< The next page to import or to erase.

  [[nodiscard]] shard_mask served() const { return is_partition ? opened : ~frozen; }
  [[nodiscard]] position next_in(std::uint32_t shard) const;

  /// Applies `freeze`, `commit` or `open` if the steps before it are complete. Returns whether the table must
  /// erase a page instead.
  bool apply(action requested, std::uint32_t shard, bool has_host);
  /// Returns whether the table must import a page, and records it. Pages that are repeated or late are
  /// ignored.
  bool accept_page(const position& from, const position& to, bool is_last);
  void note_erased(const position& to, bool is_last);

  // These throw state_unavailable.
  void require_served(std::uint32_t shard) const;
  void require_not_moved(shard_mask shards) const;
  void require_frozen(std::uint32_t shard) const;
};

/// Every step is idempotent.
struct step {
  using answer = progress;
  action requested = action::none;
  std::uint32_t shard = 0;
};

struct read_progress {
  using answer = progress;
};

/// The reply to this query is the command that imports the page.
struct read_page {
  position from{};
};

/// The two tables determine the next step, so any node can continue a migration. Their progress may be
/// outdated.
[[nodiscard]] action next_action(const progress& root, const progress& partition, std::uint32_t shard);

/// Chooses the shard to work on. One whose requests are waiting comes first. Only `skips_held` lets another
/// shard be frozen while one has a host.
[[nodiscard]] std::optional<std::uint32_t> choose_shard(const progress& root, shard_mask candidates,
                                                        bool skips_held);

}  // namespace bulwark::consensus::migration
