// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/job_messages.hpp"
#include "migration/seeds.hpp"

/// A split gives the root's job tables to their partition. The rows are cloned like those of keys. What a
/// table has in memory may be too large for one command, so each founder reads it from its own replica.
namespace bulwark::consensus::splits {

[[nodiscard]] table_machines job_tables_in(const named_machines& states);
/// Returns the name of a table that is moving to disk, or an empty string.
[[nodiscard]] std::string find_moving_table(const table_machines& tables);

/// Gives away the tables that are on disk. The others are left to the migration by pages.
[[nodiscard]] seed seal_jobs(table_machines tables);
/// Erases some of the seed's jobs from memory. Returns whether none is left.
bool forget_jobs(const table_machines& tables, const seed& planted);

/// Encodes a page of jobs from this ID on. Their values on disk stay placeholders.
[[nodiscard]] bytes encode_jobs_from(state_machine& table, const std::string& id);
[[nodiscard]] std::optional<jobs::job_page> decode_jobs(std::string_view encoded);

}  // namespace bulwark::consensus::splits
