// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "row_names.hpp"

namespace bulwark::consensus::keys {

// These move the rows of a shard from disk to another table, as shard_pages.hpp does from memory.

/// The rows on disk come after all sections of page_at(). The `key` of such a position is the name of a row.
inline constexpr std::uint32_t disk_section = 5;

/// Adds a row to a page, unless it is an index row, which the receiver derives itself. Throws
/// rows::damaged_row.
void add_to_page(shard_page& page, const row_name& name, std::string_view value);

/// Adds the rows from `page.from` on, and sets the end of the page. `clocks` are those of the table.
void fill_page(shard_page& page, std::uint64_t table, const table_clocks& clocks,
               const rows::row_view& source);

}  // namespace bulwark::consensus::keys
