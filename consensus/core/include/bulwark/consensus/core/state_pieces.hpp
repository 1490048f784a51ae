// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <string_view>

#include "bulwark/consensus/core/state_machine.hpp"

/// Building blocks for states that are saved and restored piece by piece.
namespace bulwark::consensus {

/// Concatenates the output of several cursors.
class cursor_chain final : public state_cursor {
 public:
  void add(std::unique_ptr<state_cursor> cursor) { cursors_.push_back(std::move(cursor)); }
  void add(std::shared_ptr<const bytes> fixed);
  void add(bytes fixed) { add(std::make_shared<const bytes>(std::move(fixed))); }

  bool next(std::size_t bytes_max, bytes& piece) override;

 private:
  std::deque<std::unique_ptr<state_cursor>> cursors_;
};

/// Moves bytes from `piece` to `buffer` until the buffer has at least `size` bytes. Returns false if `piece`
/// runs out first.
bool fill_buffer(bytes& buffer, std::size_t size, std::string_view& piece);

}  // namespace bulwark::consensus
