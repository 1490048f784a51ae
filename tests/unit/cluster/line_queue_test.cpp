// SPDX-License-Identifier: BSD-3-Clause
// Goal: a stalled reader costs a bounded amount of memory, and learns how many lines it has missed.
// Method: a reader occasionally takes some bytes.
#include "bulwark/cluster/line_queue.hpp"

#include <gtest/gtest.h>

#include <string>

namespace bulwark::cluster {
namespace {

std::string lost(std::uint64_t lines) { return "[" + std::to_string(lines) + " lost]\n"; }

std::string read_all(line_queue& queue, std::size_t chunk_bytes = 7) {
  std::string text;
  while (!queue.empty()) {
    const auto next = std::string{queue.front().substr(0, chunk_bytes)};
    text += next;
    queue.pop(next.size());
  }
  return text;
}

TEST(line_queue, passes_on_what_there_is_room_for) {
  line_queue queue{1000, lost};
  queue.push("one\ntwo");
  queue.push("\nthr");
  EXPECT_EQ(read_all(queue), "one\ntwo\nthr") << "a prompt has no line's end";
  queue.push("ee\n");
  EXPECT_EQ(read_all(queue), "ee\n");
}

TEST(line_queue, leaves_out_the_oldest_and_says_how_many) {
  line_queue queue{10, lost};
  for (const auto* line : {"aaaa\n", "bbbb\n", "cccc\n", "dddd\n"}) queue.push(line);
  EXPECT_EQ(read_all(queue), "[2 lost]\ncccc\ndddd\n");
  queue.push("eeee\n");
  EXPECT_EQ(read_all(queue), "eeee\n") << "it is said once";
}

TEST(line_queue, a_line_that_is_half_read_stays_whole) {
  line_queue queue{10, lost};
  queue.push("aaaa\nbbbb\n");
  queue.pop(2);
  for (const auto* line : {"cccc\n", "dddd\n", "eeee\n"}) queue.push(line);
  EXPECT_EQ(read_all(queue), "aa\n[3 lost]\neeee\n");
}

TEST(line_queue, the_newest_line_is_kept_however_long_it_is) {
  line_queue queue{10, lost};
  queue.push("aaaa\n");
  queue.push("the last words of a node\n");
  EXPECT_EQ(read_all(queue), "[1 lost]\nthe last words of a node\n");
}

TEST(line_queue, text_without_an_end_does_not_grow_for_ever) {
  line_queue queue{1 << 20, lost};
  const std::string piece(1000, 'x');
  for (int i = 0; i < 5000; ++i) queue.push(piece);
  EXPECT_LE(read_all(queue, 4096).size(), (1 << 20) + line_queue::line_bytes_max + 100);
}

}  // namespace
}  // namespace bulwark::cluster
