// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/key_messages.hpp"
#include "index_values.hpp"

namespace bulwark::consensus::keys {

/// These limit one entry, and what one key has in one index.
inline constexpr std::size_t entry_bytes_max = 1024, key_entries_max = 256, key_entry_bytes_max = 16u << 10;

/// Computes the entries of records. Every release must get the same result from the same definitions.
///
/// Threads: One thread uses it at a time.
class record_indexer {
 public:
  struct listing {
    std::vector<std::string> entries;     ///< They are sorted.
    std::vector<index_problem> problems;  ///< The state has no entries in these indexes.
  };

  record_indexer() = default;
  explicit record_indexer(std::vector<index_definition> indexes);

  [[nodiscard]] bool has_indexes() const { return !indexes_.empty(); }
  [[nodiscard]] bool has_unique_indexes() const;
  [[nodiscard]] bool has_feed() const { return feed_.has_value(); }
  /// Also finds the feed. Returns null if there is no such index.
  [[nodiscard]] const index_definition* find(std::uint32_t id) const;

  [[nodiscard]] listing list(const packed& state) const;
  /// Returns the sorted entries of a state that no other key may have.
  [[nodiscard]] std::vector<std::string> unique_entries(const packed& state) const;
  [[nodiscard]] std::vector<std::string> unique_entries(listing listed) const;
  /// Includes the record's claims, and what its prepared change would add and remove.
  [[nodiscard]] std::vector<index_entry> entries_of(const kept_key& stored) const;

 private:
  /// Returns the problem, or an empty string.
  [[nodiscard]] std::string add_entries(const index_definition& index, const packed& state,
                                        std::vector<std::string>& entries) const;

  std::vector<index_definition> indexes_;
  std::optional<index_definition> feed_;
  mutable form_ptr last_form_;  ///< Most states have the same form.
};

}  // namespace bulwark::consensus::keys
