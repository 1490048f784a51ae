// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>

#include "core/rows/log_hold.hpp"
#include "core/rows/row_export.hpp"
#include "row_workload.hpp"

namespace bulwark::consensus::rows::workload {

// Goal: peers get the rows whole, whatever they repeat, and cannot hold the sender's log without limit.
// Method: direct calls on rows in memory.
namespace {

using namespace std::chrono_literals;

TEST(row_pages, they_leave_out_nested_overlapping_and_adjacent_dropped_ranges) {
  map_view source;
  for (const char name : std::string_view{"abcdefghijk"}) source.put({&name, 1}, "");
  for (const auto& range : {row_range{"b", "e"}, {"bb", "c"}, {"d", "f"}, {"h", "i"}, {"i", "j"}, {"x", "y"}})
    drop_range(source, range);
  for (const std::size_t size : {1u, 10u, 1000u}) {
    map_view copy;
    for (row_page page{.next = ""}; page.next; write_page(page.data, copy)) {
      page = read_page(source, {*page.next, "k"}, size);
      EXPECT_LT(page.data.size(), size + 9);
      EXPECT_TRUE(is_page(page.data));
      EXPECT_FALSE(is_page(page.data.substr(0, page.data.size() - 1)));
    }
    EXPECT_EQ(copy.rows, (map_view::row_map{{"a", ""}, {"f", ""}, {"g", ""}, {"j", ""}}));
  }
}

TEST(row_export, peers_at_different_speeds_get_the_measured_bytes_despite_repeated_requests) {
  const auto rows = std::make_shared<map_view>();
  rows->rows = rows_after(500);
  row_export source{{slot{9}, 5, snapshot_hash("state")}, rows, 1};
  source.measure_snapshot("state");
  while (!source.is_measured()) source.measure_rows(1000);
  const auto header = source.read(node_id{1}, 0, 100).data;
  EXPECT_EQ(row_export::read_header(header), 5u);
  EXPECT_EQ(row_export::read_header(std::string(row_export::header_bytes, 'x')), std::nullopt);
  EXPECT_EQ(source.read(node_id{1}, 777, 100), (snapshot_part{source.id(), 0, header}));

  std::array received{header + "state", header + "state"};
  for (std::uint32_t turn = 0; std::min(received[0].size(), received[1].size()) < source.id().total; ++turn) {
    const std::uint32_t peer = turn % 20 == 0 ? 1 : 0;
    auto& stream = received.at(peer);
    if (stream.size() == source.id().total) continue;
    const auto part = source.read(node_id{peer + 1}, stream.size(), 100);
    ASSERT_EQ(part.offset, stream.size());
    for (int repeat = 0; repeat < 10; ++repeat)
      ASSERT_EQ(source.read(node_id{peer + 1}, stream.size(), 100), part);
    stream += part.data;
  }
  for (const auto& stream : received) EXPECT_EQ(snapshot_hash(stream), source.id().hash);
}

TEST(log_hold, only_the_progress_of_a_transfer_extends_it_and_only_up_to_a_size) {
  log_hold hold{{10s, 100}, 1000, instant{0s}};
  EXPECT_TRUE(hold.has_expired(1101, instant{0s}));
  hold.on_measured(300, instant{1s});
  hold.on_measured(300, instant{4s});
  EXPECT_FALSE(hold.has_expired(1101, instant{10s}));
  EXPECT_TRUE(hold.has_expired(1000, instant{11s}));
  hold.on_piece(node_id{2}, 24, instant{5s});
  hold.on_piece(node_id{2}, 24, instant{9s});
  hold.on_log_read(node_id{3}, slot{1}, instant{9s});
  EXPECT_FALSE(hold.has_expired(1300, instant{14s}));
  EXPECT_TRUE(hold.has_expired(1301, instant{14s}));
  EXPECT_TRUE(hold.has_expired(1000, instant{15s}));
  hold.on_log_read(node_id{2}, slot{1}, instant{14s});
  hold.on_log_read(node_id{2}, slot{1}, instant{20s});
  EXPECT_FALSE(hold.has_expired(1000, instant{23s}));
  EXPECT_TRUE(hold.has_expired(1000, instant{24s}));
}

}  // namespace

}  // namespace bulwark::consensus::rows::workload
