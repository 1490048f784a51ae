// SPDX-License-Identifier: BSD-3-Clause
#pragma once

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

}  // namespace bulwark::consensus::keys
