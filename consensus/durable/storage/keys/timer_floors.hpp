// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <mutex>
#include <optional>

#include "core/table/table_rows.hpp"

namespace bulwark::consensus::keys {

/// Remembers where each list of timers begins in one replica's table. A host searches after every exchange,
/// which must neither read the disk while nothing is due, nor pass the same erased rows again and again. A
/// restored table needs a new object.
///
/// Invariant: No timer of a list is below its floor.
/// Threads:   It is thread-safe.
class timer_floors {
 public:
  struct list_id {
    std::uint32_t shard = 0;
    timer_list list{};

    friend auto operator<=>(const list_id&, const list_id&) = default;  // NOLINT(*-use-nullptr)
  };
  /// This is an encoded timer_entry. An empty string is below all entries, and nullopt is above them.
  using bound = std::optional<std::string>;

  void on_added(list_id id, const std::string& entry);
  /// Counts the calls of on_added(). A reader notes this together with its view.
  [[nodiscard]] std::uint64_t additions() const;

  [[nodiscard]] bound floor(list_id id) const;
  /// A search from the floor on has found `first`, in a view with this many additions.
  void on_searched(list_id id, const bound& first, std::uint64_t seen_additions);

 private:
  struct list_state {
    bound floor = "";
    std::uint64_t mark = 0;  ///< This is a value of additions().
    bound lowest_since_mark{};
  };

  mutable std::mutex mutex_;
  std::map<list_id, list_state> lists_;
  std::uint64_t additions_ = 0;
};

}  // namespace bulwark::consensus::keys
