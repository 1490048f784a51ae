// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/replicated_keys.hpp"
#include "core/data/data_messages.hpp"

namespace bulwark::consensus::key_data {

BULWARK_FIELDS(found_entry)
BULWARK_FIELDS(entry_in_doubt)
BULWARK_FIELDS(search_end)
BULWARK_FIELDS(row_finding)
BULWARK_FIELDS(found_element)
BULWARK_FIELDS(feed_entry)

}  // namespace bulwark::consensus::key_data

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::key_data, 200, declare_indexes, read_indexes, index_report,
                              find_entries, found_entries, check_rows, checked_rows, read_elements,
                              element_page, read_feed, feed_page, file_step, replace_state, restore_key,
                              restore_items)
