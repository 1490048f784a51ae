// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <string_view>

namespace bulwark::cluster {

/// Shortens a line to whole words and an ellipsis, so that no number or address looks like another. Colours
/// take no room.
[[nodiscard]] std::string fit_to_width(std::string_view line, std::size_t columns);

/// Reads single keys from the terminal, and restores its settings at the end or on a fatal signal. Only one
/// may exist.
class keyboard {
 public:
  keyboard();
  keyboard(const keyboard&) = delete;
  keyboard& operator=(const keyboard&) = delete;
  ~keyboard();

  /// Returns the key, or 0 if none was pressed in time.
  [[nodiscard]] char await_key(std::chrono::milliseconds timeout) const;

 private:
  bool is_active_ = false;
};

}  // namespace bulwark::cluster
