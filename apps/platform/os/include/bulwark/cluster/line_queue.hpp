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

/// Buffers text for a reader that may be slow or stalled. When the queue is full, it drops the oldest lines
/// and replaces them with a line that says how many were dropped.
///
/// Bounds: `bytes_max` plus one line. A line longer than line_bytes_max counts as several lines.
/// Not thread-safe.
class line_queue {
 public:
  static constexpr std::size_t line_bytes_max = 64 << 10;

  /// Formats the notice about dropped lines, including its newline.
  using loss_line = std::function<std::string(std::uint64_t lines)>;

  line_queue(std::size_t bytes_max, loss_line describe_loss)
      : bytes_max_{bytes_max}, describe_loss_{std::move(describe_loss)} {}

  /// Appends text, which need not end with a newline.
  void push(std::string_view text);

  /// Returns the text to write next, which is empty if the queue is. It is valid until the next push() or
  /// pop().
  std::string_view front();
  /// Removes the first `bytes` of front() after they have been written.
  void pop(std::size_t bytes);

  [[nodiscard]] bool empty() const { return lines_.empty() && lost_ == 0; }

 private:
  void drop_oldest();

  std::size_t bytes_max_;
  loss_line describe_loss_;
  std::deque<std::string> lines_;
  std::size_t bytes_ = 0;    ///< Counts the bytes in lines_.
  std::size_t written_ = 0;  ///< Counts the bytes of the first line that have been written.
  std::uint64_t lost_ = 0;   ///< Counts dropped lines. The gap follows a partly written line, or comes first.
};

}  // namespace bulwark::cluster
