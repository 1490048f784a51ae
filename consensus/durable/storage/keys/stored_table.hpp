// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/key_table.hpp"
#include "copying_writer.hpp"
#include "core/data/data_queries.hpp"
#include "core/table/cached_rows.hpp"
#include "core/table/row_reader.hpp"
#include "core/table/row_writer.hpp"
#include "disk_reader.hpp"
#include "disk_writer.hpp"
#include "storage/table_move.hpp"

namespace bulwark::consensus::keys {

using disk_move::move_progress, disk_move::move_rows, disk_move::row_phase;

struct row_placement {
  row_phase phase = row_phase::memory;
  disk_table disk{};
  copy_position next{};
};

/// Computes the reply to a query from the rows of its moment, later and in any thread.
template <class Reply>
using row_query = std::function<Reply(const rows::row_view&)>;

/// A key_table whose rows can move to disk. Its other data stays in memory.
///
/// Invariants: (1) No command reads the disk.
///             (2) Shards leave for partitions only in the phases `memory` and `disk`.
///             (3) The phase no longer changes once they do.
class stored_table : public key_table {
 public:
  [[nodiscard]] bool is_on_disk() const { return placement.phase >= row_phase::erasing; }

  // These need a sink unless the phase is `memory`.
  using key_table::apply;
  view apply(const exchange& command);
  std::uint64_t apply(const commit_saves& command);
  migration::progress apply(const migration::step& command);
  migration::progress apply(const shard_page& page);
  move_progress apply(const move_rows& command);
  key_data::index_report apply(const key_data::declare_indexes& command);
  /// Gives up the rows on disk of a table that is being deleted.
  void drop_rows();
  /// Returns nullopt in the phase `memory`.
  [[nodiscard]] std::optional<std::uint64_t> disk_bytes() const;

  using key_table::answer;
  [[nodiscard]] shares answer(const count& query) const;
  [[nodiscard]] key_data::index_report answer(const key_data::read_indexes& query) const;
  template <data_query Query>
  [[nodiscard]] typename Query::answer answer(const Query& query) const {
    return prepare(kept, query)(row_reader{kept, index()});
  }
  /// These replace answer() for the queries that read rows. @pre is_on_disk()
  [[nodiscard]] row_query<found_rows> plan(const read_rows& query) const;
  [[nodiscard]] row_query<key_listing::key_page> plan(const key_listing::list_keys& query) const;
  [[nodiscard]] row_query<key_scan::scan_reply> plan(const key_scan::scan_query& query) const;
  [[nodiscard]] row_query<shard_page> plan(const migration::read_page& query) const;
  template <data_query Query>
  [[nodiscard]] row_query<typename Query::answer> plan(const Query& query) const {
    return on_disk(prepare(kept, query));
  }
  /// This one never waits for the disk. @pre is_on_disk(), and the table knows the host.
  [[nodiscard]] row_query<cached_rows> plan_cached(const read_rows& query) const;

  [[nodiscard]] row_writer memory_rows() { return {kept, index_to_change()}; }
  /// Erases about this many bytes of rows from memory, and returns whether none is left.
  bool erase_from_memory(std::size_t bytes_min);
  /// Moves all rows that are in memory to disk at once. @pre The disk has none of them, and there is a sink.
  void move_memory_rows();

  row_placement placement{};  ///< This is persistent, like `kept`.
  /// This takes the changes on disk. A restore replaces the table, so set it before each command.
  rows::row_sink* sink = nullptr;
  /// These have left the table's group in splits, so it ignores their pages. Set this like `sink`.
  migration::shard_mask foreign_shards = 0;

 private:
  /// Calls `use` with the writer for the current phase. @pre The phase is not `memory`.
  template <class Use>
  auto with_writer(const Use& use);
  /// Makes a row_query of a function that takes a table_reader.
  template <class Read>
  [[nodiscard]] auto on_disk(Read read) const {
    return [read = std::move(read), table = placement.disk.id, floors = floors_,
            additions = floors_->additions()](const rows::row_view& source) {
      return read(disk_reader{table, source, *floors, additions});
    };
  }
  void drop_shard(std::uint32_t shard);

  std::shared_ptr<timer_floors> floors_ = std::make_shared<timer_floors>();
};

}  // namespace bulwark::consensus::keys
