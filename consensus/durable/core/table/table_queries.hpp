// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/key_listing.hpp"
#include "bulwark/consensus/core/key_rows.hpp"
#include "bulwark/consensus/core/key_scan_messages.hpp"

namespace bulwark::consensus::keys {

// These answer the queries of applications and operators. They throw state_unavailable for a shard that has
// moved.

[[nodiscard]] shares count_keys(const records& kept, const row_index& index, const count& query);
[[nodiscard]] dead_reminder_page find_dead_reminders(const records& kept, const list_dead_reminders& query);
[[nodiscard]] key_listing::key_page find_listed_keys(const records& kept, const row_index& index,
                                                     const key_listing::list_keys& query);
[[nodiscard]] key_scan::scan_reply scan_records(const records& kept, const key_scan::scan_query& query);

}  // namespace bulwark::consensus::keys
