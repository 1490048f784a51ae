// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "cached_rows.hpp"
#include "table_rows.hpp"

namespace bulwark::consensus::keys {

/// Has what a host's read needs besides the rows. It is a copy, so the rows can be read later in another
/// thread.
struct read_scope {
  std::uint64_t revision = 0;
  migration::shard_mask shards = 0;
  table_clocks clocks{};
};

[[nodiscard]] read_scope scope_of(const records& kept, const read_rows& query);
[[nodiscard]] found_rows find_rows(const table_reader& rows, const read_scope& scope, const read_rows& query);
/// Does the same with a reader that throws rows::not_cached instead of waiting. A row whose read fails also
/// counts as cold, because only the disk's actor can report that.
[[nodiscard]] cached_rows find_cached_rows(const table_reader& rows, const read_scope& scope,
                                           const read_rows& query);

}  // namespace bulwark::consensus::keys
