// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/consensus/core/ids.hpp"
#include "row_view.hpp"

/// The rows whose names begin with the byte 0xff describe the others.
namespace bulwark::consensus::rows {

/// The names of a state machine's rows are below the first of these, and all names are below the second.
inline constexpr std::string_view ordinary_names_end = "\xff", all_names_end = "\xff\xff";

/// The first database of a restored or cloned replica records this slot. No command of its group comes
/// before.
inline constexpr slot first_rows_slot{1};

/// Makes the current command count as a change of rows, although it leaves them as they are.
void touch_rows(row_batch& batch);

/// A database records the last slot whose changes it has. That is slot::none for an empty one.
void write_slot(row_batch& batch, slot at);
[[nodiscard]] slot read_slot(const row_view& view);

/// Encodes a number for a name, so that the names sort as the numbers do.
[[nodiscard]] std::string sortable_number(std::uint64_t value);
/// Returns the names that begin with this prefix. @pre It is not empty, and does not begin with 0xff.
[[nodiscard]] row_range names_with(const std::string& prefix);

/// Gives up a range, whose names must never be read or written again. This only leaves a note, so it takes
/// the same time for any number of rows. Each replica erases them later.
void drop_range(row_batch& batch, const row_range& range);
/// Does the same up to a higher end, and replaces the note of `dropped`, which may be an empty range.
void extend_dropped_range(row_batch& batch, const row_range& dropped, const std::string& to);
/// Returns those ranges, ordered by their beginnings. They may overlap.
[[nodiscard]] std::vector<row_range> dropped_ranges(const row_view& view);

}  // namespace bulwark::consensus::rows
