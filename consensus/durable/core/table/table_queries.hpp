// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <span>

#include "bulwark/consensus/core/key_listing.hpp"
#include "bulwark/consensus/core/key_scan_messages.hpp"
#include "table_rows.hpp"

namespace bulwark::consensus::keys {

// These answer the queries of applications and operators.

/// These two throw state_unavailable for a shard that has moved.
[[nodiscard]] shares count_keys(const records& kept, const count& query, std::uint64_t key_bytes,
                                const std::function<std::uint64_t(std::uint32_t shard)>& keys_in);
[[nodiscard]] dead_reminder_page find_dead_reminders(const records& kept, const list_dead_reminders& query);

/// These two use nothing but the rows, so they can run later in another thread.
[[nodiscard]] std::vector<key_listing::listed_key> find_listed_keys(const table_reader& rows,
                                                                    const key_listing::list_keys& query);
[[nodiscard]] key_scan::scan_reply scan_records(const table_reader& rows, const key_scan::scan_query& query);
/// Completes the reply of a scan. `defaults` needs only the first of the table's default states.
void add_schemas(const schema_store& schemas, std::span<const packed> defaults, key_scan::scan_reply& reply);

}  // namespace bulwark::consensus::keys
