// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/kv/core/hash_index.hpp"

namespace bulwark::kv {

class keyspace_walk;

/// The keys and their values, with the revision at which each was last changed.
///
/// Owner:      one machine; not thread-safe
/// Invariants: (1) revision() grows by one with each change
///             (2) bytes() depends on the content alone, so that equal replicas agree on when memory is used
///             up
class keyspace {
 public:
  struct entry {
    std::string value;
    std::uint64_t revision = 0;  ///< of the last change of this key
  };

  /// Counted for each key besides its bytes: roughly what a node, its slot in the index and two strings cost.
  static constexpr std::size_t overhead_bytes = 112;

  keyspace() = default;
  keyspace(keyspace&&) = default;
  keyspace& operator=(keyspace&&) = default;

  /// nullptr if there is no such key. Valid until the next change.
  [[nodiscard]] const entry* find(std::string_view key) const;

  /// Brings these keys and their values into the processor's cache, all at once: who uses one after the other
  /// waits for memory several times for each.
  void prefetch(std::span<const std::string_view> keys) const;

  void put(std::string_view key, std::string_view value);

  /// Appends to the value, creating the key if needed; returns the new length.
  std::size_t append(std::string_view key, std::string_view tail);

  /// Whether there was such a key.
  bool erase(std::string_view key);

  /// Appends keys, values and revisions to `out`; equal keyspaces append equal bytes.
  void save(std::string& out) const;
  /// How many bytes save() appends.
  [[nodiscard]] std::uint64_t saved_bytes() const;
  /// What save() would append now, piece by piece while this changes. Costs each later change of a key that
  /// the walk has not passed a copy of its value as it is now, once.
  [[nodiscard]] std::shared_ptr<keyspace_walk> begin_walk();

  /// Becomes what was saved. False, and no change, if these bytes are not what save() writes.
  [[nodiscard]] bool restore(std::string_view saved);
  /// Becomes empty at this revision, for one restore_entry() after the other. Ends all walks.
  void begin_restore(std::uint64_t revision);
  /// False, and no change, unless the key comes behind all that there are.
  [[nodiscard]] bool restore_entry(std::string_view key, entry saved);
  [[nodiscard]] bool restore_entry(std::string_view key, std::string_view value, std::uint64_t revision);

  [[nodiscard]] std::size_t size() const { return entries_.size(); }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] std::uint64_t revision() const { return revision_; }

  /// Equal for equal content and history, whatever the order in memory and the platform. Takes time linear in
  /// bytes().
  [[nodiscard]] std::uint64_t hash() const;

 private:
  using table = std::map<std::string, entry, std::less<>>;
  friend class keyspace_walk;

  [[nodiscard]] const table::iterator* seek(std::string_view key, std::uint64_t hash) const;
  entry& touch(std::string_view key);
  /// Tells all walks how the key is, before it changes; null if it is not there.
  void about_to_change(std::string_view key, const entry* old);

  table entries_;                      ///< in the order in which they are saved
  hash_index<table::iterator> index_;  ///< of all entries
  std::vector<std::weak_ptr<keyspace_walk>> walks_;
  std::uint64_t bytes_ = 0;
  std::uint64_t revision_ = 0;
};

}  // namespace bulwark::kv
