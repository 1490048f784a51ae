// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <string_view>

#include "bulwark/consensus/core/state_machine.hpp"

namespace bulwark::consensus {

/// Keeps a named state that this program does not declare: its saved bytes, and the commands that came since.
/// A program that declares it again replays them.
///
/// Without commands, it is saved unchanged. Otherwise: a mark (8 bytes) | the size of the saved bytes plus 1,
/// or 0 if there are none (u64) | those bytes | each command (u32 and bytes).
class unclaimed_state {
 public:
  /// Must be called at most once, before any command.
  [[nodiscard]] std::unique_ptr<state_restorer> begin_restore();
  void add_command(std::string_view command);
  [[nodiscard]] std::unique_ptr<state_cursor> begin_save() const;

  [[nodiscard]] std::uint64_t saved_bytes() const { return saved_bytes_; }
  [[nodiscard]] std::uint64_t command_bytes() const { return total_bytes_ - saved_bytes_; }

 private:
  class restorer;

  void append(std::string_view content);

  std::deque<std::shared_ptr<const bytes>> chunks_;  ///< Cursors share these.
  bytes last_chunk_;
  std::uint64_t total_bytes_ = 0;
  std::uint64_t saved_bytes_ = 0;
  bool was_restored_ = false;
  bool has_commands_ = false;
};

/// Restores a new machine from its own saved bytes, or from those of an unclaimed_state.
[[nodiscard]] std::unique_ptr<state_restorer> begin_claim(state_machine& machine);

}  // namespace bulwark::consensus
