// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "core/table/table_rows.hpp"
#include "data_messages.hpp"

/// These functions change the catalog of a table's indexes. They read no row.
///
///     declared --> built shard by shard --> complete --> not declared for a while --> removed shard by shard
namespace bulwark::consensus::keys {

/// Every node declares the indexes of its program this often. So both programs of a deploy have theirs.
inline constexpr std::int64_t declaration_period_ms = 10'000;
inline constexpr std::int64_t undeclared_lifetime_ms = 60'000;

void declare(records& kept, const std::vector<index_definition>& definitions);
[[nodiscard]] key_data::index_report apply_declaration(records& kept,
                                                       const key_data::declare_indexes& command);
[[nodiscard]] key_data::index_report report_indexes(const records& kept, migration::shard_mask shards);

/// Takes a host's declarations and progress, and removes what nobody declares any more.
void update_catalog(records& kept, table_writer& rows, const exchange& command);
void describe_catalog(const records& kept, const exchange& command, view_extension& reply);

/// Takes over how far another table has built its indexes in a shard that comes from there.
void import_catalog(records& kept, std::uint32_t shard, const std::vector<stored_index>& indexes);

/// A root that has erased all its shards gets no more declarations, so a restore must not find its catalog.
void forget_catalog_if_empty(records& kept);

/// Returns null for an index that is missing or removed.
[[nodiscard]] const stored_index* find_live_index(const index_catalog& catalog, std::uint32_t id);
[[nodiscard]] const stored_index* find_feed(const index_catalog& catalog);
[[nodiscard]] std::vector<index_definition> live_definitions(const index_catalog& catalog);

}  // namespace bulwark::consensus::keys
