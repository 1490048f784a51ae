// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/replicated_keys.hpp"
#include "data_protocol.hpp"
#include "partitions/move_messages.hpp"
#include "storage/actors/table_machine.hpp"
#include "storage/keys/stored_table.hpp"

namespace bulwark::consensus::keys {

BULWARK_FIELDS(shard_totals)
BULWARK_FIELDS(disk_table)
BULWARK_FIELDS(copy_position)
BULWARK_FIELDS(row_placement)

/// The key table that nodes replicate. It extends replicated_table by version 8, with which rows can be on
/// disk, and by the messages of version 9.
struct hosted_table : stored_table {
  using commands = message_list<exchange, delete_dead_reminder, migration::step, shard_page, commit_saves,
                                move_rows, key_data::declare_indexes>;
  using queries = message_list<count, list_dead_reminders, key_listing::list_keys, key_scan::scan_query,
                               migration::read_progress, migration::read_page, read_rows,
                               key_data::read_indexes, key_data::find_entries, key_data::check_rows,
                               key_data::read_elements, key_data::read_feed>;
  static constexpr std::string_view baseline_forms = replicated_table::baseline_forms;

  /// A query that must read the disk gets an empty reply, and leaves the real one in `deferred`.
  template <class Query>
  [[nodiscard]] auto answer(const Query& query) const {
    if constexpr (requires { plan(query); }) {
      if (is_on_disk()) {
        deferred = rows::reply_from_disk(plan(query));
        return decltype(stored_table::answer(query)){};
      }
    }
    return stored_table::answer(query);
  }

  std::unique_ptr<state_cursor> begin_save(const form_part& schema);
  std::unique_ptr<state_restorer> begin_restore(const form_part& schema);

  mutable rows::deferred_reply deferred{};
};
BULWARK_OBJECT(hosted_table, BULWARK_FIELD(kept), BULWARK_FIELD(placement))

/// Returns a machine for the table that takes no part in negotiations.
[[nodiscard]] std::unique_ptr<state_machine> make_table_machine();
/// Returns the table of a replicated_machine, or null if the machine has no hosted_table.
[[nodiscard]] hosted_table* table_in(state_machine& machine);

}  // namespace bulwark::consensus::keys
