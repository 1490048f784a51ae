// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace bulwark::cluster {

/// Text on its way to a reader who may be slower than its writers, or stand still: when more waits than there
/// is room for, the oldest lines are left out, and their number is told in their place.
///
/// Bounds:  `bytes_max`, and a line more. A line that is longer than line_bytes_max counts as several.
/// Not thread-safe.
class line_queue {
 public:
  static constexpr std::size_t line_bytes_max = 64 << 10;

  /// Makes the line that tells of the gap, with its end.
  using loss_line = std::function<std::string(std::uint64_t lines)>;

  line_queue(std::size_t bytes_max, loss_line tell) : bytes_max_{bytes_max}, tell_{std::move(tell)} {}

  /// Takes what a writer wrote, which need not end with a line.
  void push(std::string_view text);

  /// What is to be written next; empty if nothing waits. It holds until the next call of another function.
  std::string_view front();
  /// So much of front() was written.
  void pop(std::size_t bytes);

  [[nodiscard]] bool empty() const { return lines_.empty() && lost_ == 0; }

 private:
  void make_room();

  std::size_t bytes_max_;
  loss_line tell_;
  std::deque<std::string> lines_;
  std::size_t bytes_ = 0;    ///< in lines_
  std::size_t written_ = 0;  ///< of the first line
  std::uint64_t lost_ = 0;   ///< behind the first line if that is written in part, else in front of it
};

}  // namespace bulwark::cluster
