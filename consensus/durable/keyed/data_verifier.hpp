// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/key_query.hpp"
#include "table_reads.hpp"

namespace bulwark::consensus::keys {

/// Says where one part of a verification goes on. With an index, it looks for duplicates in that.
struct verification_task {
  key_data::check_kind kind = key_data::check_kind::records;
  migration::shard_mask shards = migration::all_shards;
  std::string after{};
  std::vector<index_definition> unique{};  ///< There is at most one.
  std::string last_entry{};
};
BULWARK_FIELDS(verification_task)

/// It can be stored between its steps, which take a bounded time.
struct verification {
  std::vector<verification_task> tasks{};
  std::uint64_t keys = 0, index_entries = 0, items = 0;
  std::vector<std::string> problems{};
};
BULWARK_FIELDS(verification)

[[nodiscard]] verification_task search_for_duplicates(const index_definition& unique);
/// Plans all checks for the indexes that the tables have now.
later<verification> begin_verification(const caf::actor& table);
/// Works on the last task. The verification has ended when it has no task left.
later<verification> continue_verification(const caf::actor& table, verification progress);
later<verification> finish_verification(const caf::actor& table, verification progress);

}  // namespace bulwark::consensus::keys
