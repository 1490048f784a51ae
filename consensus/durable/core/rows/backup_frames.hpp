// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>

#include "bulwark/consensus/core/state_machine.hpp"

/// The backup of a group with rows is a stream, whose size is not known in advance:
///
///     mark (8 bytes) | frames: kind (u8), size (u32), data
///
/// The frames of the kind 's' come first, and have the state in memory. Each of the kind 'r' has a page of
/// rows. The backup of a group without rows is only its state, which never begins with the mark.
namespace bulwark::consensus::rows {

/// Gives the mark and the frames of the state. Returns null if `state` is null.
[[nodiscard]] std::unique_ptr<state_cursor> frame_state(std::unique_ptr<state_cursor> state);
[[nodiscard]] bytes frame_rows(std::string_view page);

/// Receives the contents of a backup, in this order.
struct backup_sink {
  std::function<void()> on_has_rows;  ///< This is not called for a backup without rows.
  std::function<void(std::string_view piece)> on_state;
  std::function<void(std::string_view page)> on_rows;
};

/// Takes the backup of one group apart, with or without rows. It keeps one frame in memory.
class backup_splitter final : public state_restorer {
 public:
  explicit backup_splitter(backup_sink sink) : sink_{std::move(sink)} {}

  bool take(std::string_view piece) override;
  bool finish() override;

 private:
  [[nodiscard]] bool pass_frame_on();

  const backup_sink sink_;
  bytes mark_, frame_header_, frame_;
  bool is_past_state_ = false;
};

}  // namespace bulwark::consensus::rows
