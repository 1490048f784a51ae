// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/actors/packed.hpp"
#include "bulwark/consensus/core/job_table.hpp"
#include "bulwark/consensus/migration_messages.hpp"
#include "bulwark/consensus/node_context.hpp"
#include "bulwark/consensus/replicated.hpp"
#include "bulwark/consensus/replicated_machine.hpp"

namespace bulwark::consensus::jobs {

BULWARK_FIELDS(failed_attempt)
BULWARK_FIELDS(job)
BULWARK_FIELDS(want)
BULWARK_FIELDS(report)
BULWARK_FIELDS(history)
BULWARK_FIELDS(kind_counts)
BULWARK_FIELDS(records)

/// Adapts job_table for use as a replicated state.
struct replicated_job_table : job_table {
  using commands = message_list<submit, exchange, steer, migration::step, job_page>;
  using queries = message_list<look, find, list, count, migration::read_progress, migration::read_page>;
  static constexpr std::string_view baseline_forms =
      "(((ss(ss)8884)(1)((848)8[(s81(ss)s8)][(s444)][(848)]1)(1[(ss1(ss)(ss)s48884488(848))])(1s8)8)(("
      "8[(s444)])(1[(848)])(s)([(ss1(ss)(ss)s48884488(848))]s)(s1s4)([(ss1(ss)(ss)s48884488(848))]s)()"
      "([<s(8888(1888))>]))(([<s(ss1(ss)(ss)s48884488(848))>][<s(1888)>]([<8(848)>])8)))";

  std::unique_ptr<state_cursor> begin_save(const form_part& schema);
  std::unique_ptr<state_restorer> begin_restore(const form_part& schema);
};
using replicated_board = replicated_job_table;  ///< Release 0.2.0 used this name.
BULWARK_OBJECT(replicated_job_table, BULWARK_FIELD(kept))

/// The name of the job table in the replicated log.
inline constexpr const char* state_name = "bulwark.jobs";

/// Returns a new job table as a replicated state with this name.
[[nodiscard]] replicated_state table_state(std::string name);

/// Registers the job messages. Every program that includes this header calls it at startup.
bool declare_messages();
inline const bool knows_messages = declare_messages();

}  // namespace bulwark::consensus::jobs

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::jobs, 140, submit, submitted, exchange, handout, steer,
                              look, outlook, find, list, listing, count, counts, job_page)
