// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <set>

#include "row_directory.hpp"

namespace bulwark::consensus::rows {

/// Gives a new replica its first database: a clone that shows only the rows with these prefixes, and records
/// first_rows_slot. The time for that does not depend on the number of rows, because the others are only
/// dropped. It may be repeated after any failure.
///
/// @pre All prefixes have one length, and the new replica never writes a row with another prefix of that
/// length that `source` has.
/// Errors: It throws log_failure and damaged_row, also if `source` has dropped some of the rows.
/// `finish` adds changes to the clone's first commit.
void clone_rows(const row_database& source, const std::set<std::string>& prefixes, const row_location& target,
                const std::function<void(row_batch&)>& finish = {});

}  // namespace bulwark::consensus::rows
