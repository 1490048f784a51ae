// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "bulwark/consensus/core/key_table.hpp"

/// These functions combine the replies of tables with different shards into the reply of one table with all
/// of them. This header is internal and is not installed.
namespace bulwark::consensus::keys {

[[nodiscard]] shares merge_replies(const count& query, const std::vector<shares>& replies);
[[nodiscard]] dead_reminder_page merge_replies(const list_dead_reminders& query,
                                               const std::vector<dead_reminder_page>& replies);
[[nodiscard]] key_listing::key_page merge_replies(const key_listing::list_keys& query,
                                                  const std::vector<key_listing::key_page>& replies);
[[nodiscard]] key_scan::scan_reply merge_replies(const key_scan::scan_query& query,
                                                 const std::vector<key_scan::scan_reply>& replies);

}  // namespace bulwark::consensus::keys
