// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "core/table/table_rows.hpp"
#include "data_messages.hpp"

/// Each shard has a feed of its own, which moves with it. Positions follow the table's time of day, so those
/// of a restored table differ from the ones that the original has used since its backup. Each change names
/// the position before it, so a reader notices any gap.
namespace bulwark::consensus::keys {

/// Writes a record with its elements, and adds it to the feed if it asks for that.
void store_change(records& kept, table_writer& rows, const record_change& change);

/// Drops all changes of these shards, and makes all cursors invalid.
void restart_feed(records& kept, table_writer& rows, migration::shard_mask shards);
/// Drops the changes that are older than the retention.
void trim_feed(records& kept, table_writer& rows, migration::shard_mask shards);

/// Throws state_unavailable for a shard that has moved.
[[nodiscard]] table_query<key_data::feed_page> prepare(const records& kept, const key_data::read_feed& query);

}  // namespace bulwark::consensus::keys
