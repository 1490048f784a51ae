// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "row_writer.hpp"

namespace bulwark::consensus::keys {

// These move the rows of a shard to another table; see migration.hpp.

[[nodiscard]] shard_page page_at(const records& kept, const migration::position& from);
/// Makes the expiry times of a page's rows relative to the clocks of the table that they come from.
void make_times_relative(shard_page& page, const table_clocks& clocks);
/// Returns whether the table must import the page, and records that.
[[nodiscard]] bool accept_page(records& kept, const shard_page& page);
void import_page(records& kept, row_writer rows, const shard_page& page);
/// Does the same without reading. @pre The table has none of the page's rows.
void import_new_rows(records& kept, table_writer& rows, const shard_page& page);
void erase_page(records& kept, row_writer rows, std::uint32_t shard);
/// Erases all that these shards have in memory at once.
void erase_shards(records& kept, row_writer rows, migration::shard_mask shards);

}  // namespace bulwark::consensus::keys
