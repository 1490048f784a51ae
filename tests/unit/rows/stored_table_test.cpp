// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/consensus/core/state_pieces.hpp"
#include "core/rows/backup_frames.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/rows/row_pages.hpp"
#include "core/table/row_reader.hpp"
#include "random_records.hpp"
#include "storage/keys/disk_pages.hpp"
#include "storage/keys/table_merger.hpp"
#include "storage/map_view.hpp"
#include "storage/storage_status.hpp"
#include "tier.hpp"

namespace bulwark::consensus::keys {

// Goal: a table keeps its contents through a move to disk, a migration and a restore, wherever its rows are
// at each step. Method: the same random steps are applied to tables that stay in memory, and the rows are
// compared.
namespace {

struct placed_table final : rows::row_sink {
  placed_table() { table.sink = this; }

  void put(std::string_view name, std::string_view value) override { disk.put(name, value); }
  void erase(std::string_view name) override { disk.erase(name); }
  void patch(std::string_view, std::string_view) override { FAIL() << "these tests send no patch"; }

  void move_steps(std::uint64_t id, std::uint32_t steps) {
    for (; steps > 0; --steps) table.apply(move_rows{id, 3000});
  }
  [[nodiscard]] shard_page page_from(const migration::position& from) const {
    const migration::read_page query{from};
    return table.is_on_disk() ? table.plan(query)(disk) : table.answer(query);
  }
  /// Returns the rows as a backup has them.
  [[nodiscard]] rows::map_view::row_map backup() const {
    rows::map_view kept;
    rows::write_page(rows::read_page(disk, {"", std::string{rows::ordinary_names_end}}, SIZE_MAX).data, kept);
    return kept.rows;
  }

  stored_table table;
  rows::map_view disk;
};

/// Has a root and two partitions.
struct placed_cluster {
  void write(const exchange& command) { groups[0].table.apply(command); }
  void migrate(std::uint32_t shard, int steps) {
    auto &root = groups[0].table, &partition = groups[1 + shard % 2].table;
    for (; steps > 0; --steps) {
      const auto next =
          migration::next_action(root.kept.migration_progress, partition.kept.migration_progress, shard);
      if (next == migration::action::copy) {
        // A table on disk needs more pages, so copying counts as one step.
        while (!migration::contains(partition.kept.migration_progress.copied, shard))
          partition.apply(groups[0].page_from(partition.kept.migration_progress.next_in(shard)));
      } else {
        (next == migration::action::open ? partition : root).apply(migration::step{next, shard});
      }
    }
  }
  /// Returns the merged rows, without the table's ID.
  rows::map_view::row_map restore() {
    auto& root = groups[0].table;
    rows::map_view output;
    table_merger merger{root, output};
    for (std::uint32_t index = 0; index < 2; ++index) {
      auto& partition = groups[1 + index];
      const auto shards =
          (migration::shard_mask{0x5555'5555'5555'5555} << index) & root.kept.migration_progress.moved;
      merger.take_back(partition.table, shards);
      for (const auto& [name, value] : partition.backup())
        merger.add_partition_row(row_name::decode(name, value), value);
      merger.end_partition();
    }
    for (const auto& [name, value] : groups[0].backup())
      if (merger.keeps_root_row(row_name::decode(name, value))) output.put(name, value);
    if (!merger.is_on_disk()) root.placement.disk.id = 9;
    merger.finish();
    rows::map_view::row_map rows;
    for (const auto& [name, value] : output.rows) rows[name.substr(1 + sizeof(std::uint64_t))] = value;
    return rows;
  }

  std::array<placed_table, 3> groups;
};

void write_randomly(random_records& draw, placed_cluster& reference, placed_cluster& moving,
                    std::uint64_t turn) {
  const auto& table = reference.groups[0].table;
  const row_reader before{table.kept, table.index()};
  const auto key = draw.key(), id = draw.request_id();
  exchange command{.host = {1, 1, turn},
                   .now_ms = static_cast<std::int64_t>(100 * turn),
                   .retention_ms = 1,
                   .receipt_retention_ms = 1,
                   .extension = {.knows_rows = true}};
  if (turn > 1) {
    command.extension.records = {{key, draw.record({}), summary_of(key, before.record(key))}};
    command.extension.requests = {{id, summary_of(id, before.request(id)), draw.request()}};
  }
  for (auto* cluster : {&reference, &moving}) cluster->write(command);
}

TEST(stored_table_history, a_restore_has_the_same_rows_wherever_they_were) {
  std::set<row_phase> root_phases;
  for (std::uint64_t seed = 1; seed <= test::sized(30U, 300U) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    random_records draw{random_stream{seed}};
    placed_cluster reference, moving;
    const auto move_percent = std::array{0U, 5U, 12U, 50U}.at(seed % 4);
    std::uint64_t turn = 1;
    for (; turn < 400; ++turn) {
      write_randomly(draw, reference, moving, turn);
      if (turn > 100 && draw.chance(move_percent)) moving.groups[0].move_steps(1, 1);
    }
    const auto phase = moving.groups[0].table.placement.phase;
    root_phases.insert(phase);
    for (auto* cluster : {&reference, &moving})
      cluster->write({.host = {1, 1, turn}, .drains = true, .leaves = true});
    if (phase == row_phase::copying || phase == row_phase::erasing) {
      EXPECT_EQ(moving.groups[0].table.apply(migration::step{migration::action::freeze, 0}).frozen, 0U);
    } else {
      for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
        const auto steps = static_cast<int>(draw.number(9));
        for (auto* cluster : {&reference, &moving}) cluster->migrate(shard, steps);
        if (draw.chance(5)) moving.groups[1 + draw.number(2)].move_steps(2 + shard, draw.number(9));
      }
    }
    const auto expected = reference.restore();
    EXPECT_GT(expected.size(), 100U);
    EXPECT_TRUE(moving.restore() == expected);
    EXPECT_TRUE(moving.groups[0].table.placement.disk.shards ==
                reference.groups[0].table.placement.disk.shards);
    EXPECT_EQ(moving.groups[0].table.index().key_bytes, 0U);
  }
  EXPECT_EQ(root_phases.size(), 4U);
}

TEST(stored_table, a_dropped_table_leaves_no_row_in_a_backup) {
  random_records draw{random_stream{1}};
  placed_cluster reference, moving;
  for (std::uint64_t turn = 1; turn < 50; ++turn) write_randomly(draw, reference, moving, turn);
  auto& root = moving.groups[0];
  root.move_steps(1, 100);
  ASSERT_FALSE(root.backup().empty());
  root.table.drop_rows();
  EXPECT_TRUE(root.backup().empty());
}

TEST(backup_frames, a_backup_is_taken_apart_however_it_is_cut) {
  const bytes state(100, 's');
  bytes page;
  wire_writer{page}.write(std::string_view{"name"}, std::string_view{"value"});
  const auto split = [](std::string_view backup, std::size_t piece_bytes) -> std::optional<bytes> {
    bytes seen;
    const auto append = [&](std::string_view piece) { seen += piece; };
    rows::backup_splitter splitter{{[&] { seen += "rows:"; }, append, append}};
    for (; !backup.empty(); backup.remove_prefix(std::min(piece_bytes, backup.size())))
      if (!splitter.take(backup.substr(0, piece_bytes))) return std::nullopt;
    return splitter.finish() ? std::optional{seen} : std::nullopt;
  };
  for (const std::size_t piece_bytes : {1, 7, 1000}) {
    auto source = std::make_unique<cursor_chain>();
    source->add(state);
    bytes backup;
    for (const auto cursor = rows::frame_state(std::move(source)); cursor->next(piece_bytes, backup);)
      continue;
    backup += rows::frame_rows(page) + rows::frame_rows({});
    EXPECT_EQ(split(backup, piece_bytes), std::string{"rows:"}.append(state).append(page));
    EXPECT_EQ(split(backup.substr(0, backup.size() - 7), piece_bytes), std::nullopt);
    EXPECT_EQ(split(backup + rows::frame_rows("no page"), piece_bytes), std::nullopt);
    for (const auto& plain : {state, bytes{"short"}, bytes{}}) EXPECT_EQ(split(plain, piece_bytes), plain);
  }
}

TEST(disk_reserve, it_follows_the_space_that_the_rows_could_use) {
  constexpr std::uint64_t gib = 1U << 30;
  EXPECT_FALSE(rows::lacks_disk_reserve(16 * gib, 84 * gib));
  EXPECT_TRUE(rows::lacks_disk_reserve(14 * gib, 86 * gib));
  EXPECT_FALSE(rows::lacks_disk_reserve(gib / 10, 0)) << "other programs have filled the disk";
  EXPECT_TRUE(rows::lacks_disk_reserve(gib / 3, gib));
}

}  // namespace

}  // namespace bulwark::consensus::keys
