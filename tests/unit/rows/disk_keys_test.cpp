// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>

#include "bulwark/consensus/core/key_table.hpp"
#include "core/table/exchanges.hpp"
#include "core/table/host_reads.hpp"
#include "core/table/row_reader.hpp"
#include "core/table/row_writer.hpp"
#include "core/table/table_queries.hpp"
#include "random_records.hpp"
#include "row_workload.hpp"
#include "simulated_disk.hpp"
#include "storage/keys/copying_writer.hpp"
#include "storage/keys/disk_reader.hpp"
#include "storage/keys/disk_writer.hpp"
#include "storage/keys/row_values.hpp"
#include "storage/rocks_engine.hpp"
#include "storage/simulated_engine.hpp"
#include "storage/stored_rows.hpp"
#include "tier.hpp"

namespace bulwark::consensus::keys {

// Goal: a key table on disk behaves like one in memory, also if it moves there while it changes. Method: both
// get the same random exchanges, and all that can be read from them is compared.
namespace {

using migration::all_shards;
using testing::ElementsAre;

/// Copies a page of a table to disk with each exchange, and drops the rows in memory at the end.
class moving_replica {
 public:
  moving_replica(rows::row_location location, const records& kept, std::size_t page_bytes)
      : location_{std::move(location)}, page_bytes_{page_bytes}, snapshot_{kept, build_index(kept)} {
    restart();
  }

  view apply(const exchange& command) { return run(log_.emplace_back(command)); }
  void commit() {
    pending_->begin_snapshot();
    pending_->on_logged(slot{state_.applied});
    while (!pending_->is_snapshot_stored()) ASSERT_TRUE(stored_->write_next());
  }
  void take_snapshot() {
    commit();
    snapshot_ = state_;
    snapshot_.last_changed = pending_->last_changed();
    log_.clear();
  }
  void restart() {
    stored_.reset();
    pending_ = std::make_shared<rows::pending_rows>(std::make_shared<rows::change_budget>(4u << 20));
    stored_.emplace(location_, pending_);
    floors_.emplace();
    state_ = snapshot_;
    EXPECT_TRUE(pending_->restore(snapshot_.last_changed));
    for (const auto& command : log_) run(command);
  }

  struct moment {
    std::shared_ptr<const rows::row_view> source;
    disk_reader reader;
  };
  moment now() {
    const auto source = pending_->view();
    return {source, {state_.table.id, *source, *floors_, floors_->additions()}};
  }
  [[nodiscard]] bool has_moved() const { return state_.next.is_at_end(); }
  [[nodiscard]] const disk_table& table() const { return state_.table; }
  table_counters counters() { return disk_writer{state_.table, *floors_, *pending_}.counters(); }

 private:
  struct state {
    records kept{};
    row_index index{};
    disk_table table{0xffff};
    copy_position next{};
    std::uint64_t applied = 0;
    slot last_changed{};
  };

  view run(const exchange& command) {
    pending_->begin_slot(slot{++state_.applied});
    disk_writer disk{state_.table, *floors_, *pending_};
    auto reply =
        has_moved() ? apply_exchange(state_.kept, disk, nullptr, command) : run_and_copy(disk, command);
    pending_->end_slot();
    return reply;
  }
  view run_and_copy(disk_writer& disk, const exchange& command) {
    auto& kept = state_.kept;
    row_writer memory{kept, state_.index};
    copying_writer both{memory, disk, state_.next};
    auto reply = apply_exchange(kept, both, nullptr, command);
    both.copy_page(kept, page_bytes_);
    if (!has_moved()) return reply;
    for (auto& rows : kept.shards) rows.keys.clear();
    kept.requests = kept.receipts = {};
    kept.defaults.reset_keys.clear();
    return reply;
  }

  rows::row_location location_;
  std::size_t page_bytes_;
  state snapshot_, state_;
  std::vector<exchange> log_;
  std::shared_ptr<rows::pending_rows> pending_;
  std::optional<rows::stored_rows> stored_;
  std::optional<timer_floors> floors_;
};

/// Reads in every way, and describes the results.
std::vector<std::string> observe(const table_reader& table, random_records draw) {
  std::vector<std::string> seen;
  const auto shards = draw.chance(50) ? all_shards : draw.random();
  const auto add_key = [&](const std::string& key, const kept_key& stored) {
    seen.insert(seen.end(), {key, stored.state.bytes, encode_record_tail(stored)});
    return draw.chance(95);
  };
  table.visit_keys(shards, draw.text(2), add_key);
  const auto label = draw.text(2);
  table.visit_labelled(label, shards, draw.text(1), add_key);
  for (const auto& listed : find_listed_keys(table, {.shards = shards, .after = draw.text(1)}))
    seen.push_back(listed.key);
  const auto found = find_rows(table, {1, shards, {draw.time(), draw.time(), draw.time()}},
                               {.keys = {draw.key(), draw.key()},
                                .requests = {draw.request_id()},
                                .finds_reminders = true,
                                .finds_expired = true,
                                .now_ms = draw.time()});
  for (const auto& stored : found.records) add_key("loaded", stored);
  seen.push_back(encode_request(found.requests.at(0)));
  for (const auto& names : {found.timers.reminders, found.timers.suspects, found.timers.expired_keys}) {
    seen.emplace_back("timers");
    seen.insert(seen.end(), names.begin(), names.end());
  }
  for (const auto& old : found.timers.expired_requests)
    seen.insert(seen.end(),
                {old.id, std::to_string(old.replaces.bytes), std::to_string(old.replaces.expires_ms)});
  return seen;
}

/// Has a table in memory with one host, and later a second table that moves to disk.
struct twin_tables {
  explicit twin_tables(std::uint64_t seed = 1) : draw{random_stream{seed}} { send({}); }

  [[nodiscard]] row_reader expected() const { return {memory.kept, memory.index()}; }
  rows::row_location simulated(const std::string& path = "/rows") { return {engine, &files, path, "test"}; }
  exchange next_exchange(exchange_extension changes) {
    changes.knows_rows = true;
    return {.host = {1, 1, ++turn},
            .retention_ms = 1,
            .receipt_retention_ms = 1,
            .extension = std::move(changes)};
  }
  void send(exchange_extension changes) {
    const auto command = next_exchange(std::move(changes));
    const auto reply = memory.apply(command);
    if (!disk) return;
    const auto sizes = [](const view& shown) {
      return std::array{shown.extension.revision,  shown.unfinished_shards,   shown.usage.key_bytes,
                        shown.usage.request_bytes, shown.usage.prepared_keys, shown.usage.outbox_messages,
                        shown.usage.dead_messages};
    };
    EXPECT_EQ(sizes(disk->apply(command)), sizes(reply));
  }
  void save(const std::string& key, kept_key stored) {
    const auto before = expected().record(key);
    auto patch = make_patch(before.state.bytes, stored.state.bytes);
    if (!patch.empty()) stored.state.bytes.clear();
    if (!patch.empty() && disk) ++patches;
    send({.records = {{key, std::move(stored), summary_of(key, before), std::move(patch)}}});
  }
  void change_randomly() {
    const auto key = draw.key(), id = draw.request_id();
    save(key, draw.record(expected().record(key)));
    send({.requests = {{id, summary_of(id, expected().request(id)), draw.request()}}});
  }
  void move_at_once() {
    disk.emplace(simulated(), memory.kept, SIZE_MAX);
    send({});
  }

  /// Also finds rows that no query would show.
  void expect_same_as_a_fresh_copy() {
    moving_replica fresh{simulated("/fresh"), memory.kept, SIZE_MAX};
    fresh.apply(next_exchange({}));
    EXPECT_TRUE(rows::workload::scan_all(*fresh.now().source) ==
                rows::workload::scan_all(*disk->now().source));
    EXPECT_TRUE(fresh.table().shards == disk->table().shards);
    auto index = memory.index();
    EXPECT_TRUE(disk->counters() == row_writer(memory.kept, index).counters());
    for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
      std::map<std::string, std::uint64_t> labels;
      for (const auto& [key, stored] : memory.kept.shards[shard].keys) ++labels[stored.extension().label];
      labels.erase("");
      EXPECT_EQ(disk->table().shards[shard].labels, labels);
      EXPECT_EQ(disk->table().shards[shard].keys, memory.kept.shards[shard].keys.size());
    }
  }

  random_records draw;
  std::uint64_t turn = 0, patches = 0, reads = 0;
  bool do_reads_fail = false;
  key_table memory;
  test::simulated_disk files;
  std::shared_ptr<rows::row_engine> engine = rows::make_simulated_engine(files, [this] {
    ++reads;
    if (do_reads_fail) throw log_failure{log_error::failed, "block 7"};
  });
  std::optional<moving_replica> disk;
};

void compare_under_random_changes(twin_tables& tables, rows::row_location location) {
  auto& draw = tables.draw;
  for (int step = 0; step < 200; ++step) tables.change_randomly();
  auto& disk = tables.disk.emplace(std::move(location), tables.memory.kept, 1 + draw.number(400));
  for (int step = 0; step < 700 && !testing::Test::HasFailure(); ++step) {
    tables.change_randomly();
    if (draw.chance(2)) disk.commit();
    if (draw.chance(1)) disk.take_snapshot();
    if (draw.chance(1)) disk.restart();
    if (!disk.has_moved() || draw.chance(80)) continue;
    ASSERT_EQ(observe(disk.now().reader, draw), observe(tables.expected(), draw)) << "step " << step;
  }
  ASSERT_TRUE(disk.has_moved());
  EXPECT_GT(tables.patches, 50u);
  tables.expect_same_as_a_fresh_copy();
}

TEST(disk_key_history, it_equals_the_memory_through_a_move_commits_and_restarts) {
  for (std::uint64_t seed = 1; seed <= test::sized(10u, 100u) && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    twin_tables tables{seed};
    compare_under_random_changes(tables, tables.simulated());
  }
}

TEST(disk_key_history, the_same_holds_with_rocksdb) {
  const rows::workload::scratch_folder home;
  twin_tables tables;
  compare_under_random_changes(tables,
                               {rows::make_rocks_engine({}), &system_files(), home.path / "rows", "test"});
}

struct disk_keys : testing::Test, twin_tables {
  static std::vector<std::string> due_in(const moving_replica::moment& seen, std::int64_t now_ms) {
    return seen.reader.due(timer_list::reminders, all_shards, now_ms);
  }
  void remind(const std::string& key, std::int64_t due_ms) { save(key, {.alarms = {{"wake", due_ms}}}); }
};

TEST_F(disk_keys, exchanges_read_nothing_and_a_failed_read_is_not_a_missing_key) {
  for (int step = 0; step < 100; ++step) change_randomly();
  remind("cold", -5000);
  move_at_once();
  disk->commit();
  do_reads_fail = true;
  for (int step = 0; step < 100; ++step) change_randomly();
  EXPECT_THROW(disk->now().reader.record("cold"), log_failure);
  EXPECT_THROW(due_in(disk->now(), -5000), log_failure);
  do_reads_fail = false;
  EXPECT_THAT(due_in(disk->now(), -5000), ElementsAre("cold"));
}

TEST_F(disk_keys, a_read_from_the_cache_leaves_out_only_its_cold_parts) {
  remind("cold", -5000);
  move_at_once();
  disk->commit();
  remind("fresh", 5000);
  do_reads_fail = true;
  const auto moment = disk->now();
  const rows::cached_view cache{*moment.source};
  timer_floors floors;
  const auto cached = find_cached_rows(disk_reader{disk->table().id, cache, floors, 0}, {1, all_shards},
                                       {.keys = {"missing", "cold", "fresh"}, .finds_reminders = true});
  EXPECT_THAT(cached.cold_keys, ElementsAre(1u));
  EXPECT_TRUE(cached.are_timers_cold);
  ASSERT_EQ(cached.found.records.size(), 2u);
  EXPECT_TRUE(cached.found.records[0].alarms.empty());
  EXPECT_EQ(cached.found.records[1].alarms.size(), 1u);
}

TEST_F(disk_keys, an_exchange_that_would_have_to_read_is_not_acknowledged) {
  move_at_once();
  auto command = next_exchange({.records = {{"a", {draw.value()}}}});
  command.saves.push_back({"b", {draw.value()}});
  EXPECT_TRUE(disk->apply(command).is_dismissed);
  EXPECT_TRUE(disk->counters() == table_counters{});
}

TEST_F(disk_keys, searches_stop_reading_while_no_timer_is_due) {
  move_at_once();
  remind("a", 10);
  remind("a", 100);
  disk->commit();
  for (int search = 0; search < 2; ++search) EXPECT_THAT(due_in(disk->now(), 99), ElementsAre());
  reads = 0;
  EXPECT_THAT(due_in(disk->now(), 99), ElementsAre());
  EXPECT_EQ(reads, 0u);
  EXPECT_THAT(due_in(disk->now(), 100), ElementsAre("a"));
  EXPECT_EQ(reads, 1u);
}

TEST_F(disk_keys, slow_searches_hide_no_timer_that_was_added_meanwhile) {
  move_at_once();
  const auto before = disk->now();
  remind("a", 10);
  for (int search = 0; search < 2; ++search) EXPECT_THAT(due_in(before, 10), ElementsAre());
  EXPECT_THAT(due_in(disk->now(), 10), ElementsAre("a"));
}

TEST_F(disk_keys, timers_beyond_the_limit_are_found_by_later_searches) {
  move_at_once();
  for (std::size_t key = 0; key < 2 * table_reader::timers_max + 1; ++key) remind(std::to_string(key), 10);
  for (const auto count : {table_reader::timers_max, table_reader::timers_max, std::size_t{1}}) {
    const auto keys = due_in(disk->now(), 10);
    EXPECT_EQ(keys.size(), count);
    for (const auto& key : keys) save(key, {});
  }
  EXPECT_THAT(rows::workload::scan_all(*disk->now().source), ElementsAre());
}

TEST_F(disk_keys, every_field_is_stored_and_a_truncated_value_is_an_error) {
  for (int round = 0; round < 200; ++round) {
    const auto stored = draw.record({});
    const auto tail = encode_record_tail(stored);
    EXPECT_TRUE(decode_record(stored.state.bytes + tail) == stored);
    EXPECT_EQ(decode_record(tail).state.schema, stored.state.schema);
    EXPECT_THROW(static_cast<void>(decode_record(tail.substr(1))), rows::damaged_row);
    const auto request = draw.request();
    auto value = encode_request(request);
    EXPECT_TRUE(decode_request(value) == request);
    value.resize(draw.random.below(value.size()));
    EXPECT_THROW(static_cast<void>(decode_request(value)), rows::damaged_row);
  }
}

}  // namespace

}  // namespace bulwark::consensus::keys
