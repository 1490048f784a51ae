// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "row_view.hpp"

namespace bulwark::consensus::rows {

enum class change_kind : std::uint8_t { put, erase, patch };

/// Collects the changes of one row, from the newest to the oldest, until they determine its value.
class row_lookup {
 public:
  /// @pre needs_older()
  void add_older(change_kind kind, std::string data);
  [[nodiscard]] bool needs_older() const { return needs_older_; }
  /// Returns the value. Throws damaged_row if a patch has no row to change.
  [[nodiscard]] std::optional<std::string> finish();
  /// Does the same, but first reads the stored row if that is needed.
  [[nodiscard]] std::optional<std::string> finish(const row_view& stored, std::string_view name);

 private:
  bool needs_older_ = true;
  std::optional<std::string> value_;
  std::vector<std::string> patches_;
};

/// Holds changes that are not on disk yet. Each has a sequence number, and a reader sees those up to its own.
///
/// Invariant: A change replaces the earlier ones of its row, unless a reader can see them.
/// Threads:   Several threads may read it while none changes it.
class change_set {
 public:
  /// `sequence` is above all earlier ones. `newest_reader` is the highest number of any reader, or 0.
  void add(std::string_view name, change_kind kind, std::string_view data, std::uint64_t sequence,
           std::uint64_t newest_reader);

  void look_up(std::string_view name, std::uint64_t sequence, row_lookup& lookup) const;
  /// Returns the first changed name that is not below `from`, or null.
  [[nodiscard]] const std::string* first_name(std::string_view from) const;
  /// Returns the last changed name that is below `to`, or null.
  [[nodiscard]] const std::string* last_name(std::string_view to) const;
  /// Writes the final value of each changed row. `stored` has the rows from before this set.
  void write_to(row_batch& batch, const row_view& stored) const;

  /// Estimates the memory. It is 0 only for an empty set.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  struct change {
    std::uint64_t sequence = 0;
    change_kind kind = change_kind::put;
    std::string data;
  };
  using history = std::vector<change>;

  static void collect(const history& changes, std::uint64_t sequence, row_lookup& lookup);
  std::string take_last(history& changes);

  std::map<std::string, history, std::less<>> rows_;
  std::size_t bytes_ = 0;
};

}  // namespace bulwark::consensus::rows
