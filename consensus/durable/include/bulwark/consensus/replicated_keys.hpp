// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/actors/packed.hpp"
#include "bulwark/consensus/ask_once.hpp"
#include "bulwark/consensus/core/key_table.hpp"
#include "bulwark/consensus/key_control.hpp"
#include "bulwark/consensus/migration_messages.hpp"
#include "bulwark/consensus/node_context.hpp"
#include "bulwark/consensus/replicated.hpp"
#include "bulwark/consensus/replicated_machine.hpp"

namespace bulwark::consensus::key_listing {
BULWARK_FIELDS(next_message)
BULWARK_FIELDS(listed_key)
}  // namespace bulwark::consensus::key_listing

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::key_listing, 173, list_keys, key_page)

namespace bulwark::consensus::key_scan {
BULWARK_FIELDS(scanned_key)
BULWARK_FIELDS(key_in_doubt)
}  // namespace bulwark::consensus::key_scan
BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::key_scan, 192, scan_query, scan_reply, erase_key)

namespace bulwark::consensus::keys {

BULWARK_FIELDS(alarm)
BULWARK_FIELDS(given_answer)
BULWARK_FIELDS(field_step)
BULWARK_FIELDS(indexed_field)
BULWARK_FIELDS(index_definition)
BULWARK_FIELDS(stored_index)
BULWARK_FIELDS(index_catalog)
BULWARK_FIELDS(index_entry)
BULWARK_FIELDS(index_problem)
BULWARK_FIELDS(index_progress)
BULWARK_FIELDS(feed_bounds)
BULWARK_FIELDS(collection)
BULWARK_FIELDS(element_write)
BULWARK_FIELDS(prepared_change)
BULWARK_FIELDS(key_extension)
BULWARK_FIELDS(kept_key)
BULWARK_FIELDS(record_summary)
BULWARK_FIELDS(request_summary)
BULWARK_FIELDS(request_change)
BULWARK_FIELDS(record_change)
BULWARK_FIELDS(table_clocks)
BULWARK_FIELDS(due_timers)
BULWARK_FIELDS(view_extension)
BULWARK_FIELDS(exchange_extension)
BULWARK_FIELDS(save)
BULWARK_FIELDS(grant)
BULWARK_FIELDS(host_share)
BULWARK_FIELDS(shard)
BULWARK_FIELDS(request_record)
BULWARK_FIELDS(expiring_table<request_record>)
BULWARK_FIELDS(handled_request)
BULWARK_FIELDS(dead_reminder)
BULWARK_FIELDS(table_usage)
BULWARK_FIELDS(host_record)
BULWARK_FIELDS(default_history)
BULWARK_FIELDS(records)

/// Adapts key_table for use as a replicated state.
struct replicated_table : key_table {
  using commands = message_list<exchange, delete_dead_reminder, migration::step, shard_page, commit_saves>;
  using queries = message_list<count, list_dead_reminders, key_listing::list_keys, key_scan::scan_query,
                               migration::read_progress, migration::read_page, read_rows>;
  static constexpr std::string_view baseline_forms =
      "((((848)88[(s((ss)[(s8)][(s(ss))]))][s][4][(848)]11)(18[(848)][((ss)[(s8)][(s(ss))])][s][4][(84"
      "8)]1))(()([(448)]8))(([((848)[<s((ss)[(s8)][(s(ss))])>])]([<8(848)>])[8]8)))";

  std::unique_ptr<state_cursor> begin_save(const form_part& schema);
  std::unique_ptr<state_restorer> begin_restore(const form_part& schema);
};
BULWARK_OBJECT(replicated_table, BULWARK_FIELD(kept))

/// Returns the name of a service's key table in the replicated log.
[[nodiscard]] inline std::string state_name(const std::string& service) { return "bulwark.keyed." + service; }

/// Returns a new key table as a replicated state with this name.
[[nodiscard]] replicated_state table_state(std::string name);

/// Wraps the reply of a keyed actor, even if that is an error. An unwrapped error means that routing or
/// transport failed.
struct key_answer {
  caf::message content{};
  std::string schema{};  ///< The schema of the value, if the content is a kept_answer.
};

/// Forwards a request to the host that owns its key.
struct key_call {
  using answer = key_answer;
  std::string key{};
  caf::message content{};
  key_control::turn_id caller{};
  bool may_relay = false;  ///< The sender cannot reach the key's host, so the receiver forwards the call.
};

}  // namespace bulwark::consensus::keys

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::keys, 160, exchange, view, count, shares, key_call,
                              key_answer, list_dead_reminders, dead_reminder_page, delete_dead_reminder,
                              shard_page)

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::key_rows, 90, read_rows, found_rows, commit_saves)
