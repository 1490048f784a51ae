// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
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

// The value of a tagged row begins with a byte below 64. A set of tags has one bit for each.

/// Gives up the rows under a prefix that have one of these tags, as drop_range() does. A replica removes the
/// note when it has erased them.
void drop_tags(row_batch& batch, const std::string& prefix, std::uint64_t tags);
void forget_dropped_tags(row_batch& batch, const std::string& prefix, std::uint64_t tags);
/// Returns the prefix and the tags of each note.
[[nodiscard]] std::multimap<std::string, std::uint64_t> dropped_tags(const row_view& view);
[[nodiscard]] bool has_tag(std::string_view value, std::uint64_t tags);

}  // namespace bulwark::consensus::rows
