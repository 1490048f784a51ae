// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/ids.hpp"
#include "bulwark/consensus/core/saved_header.hpp"
#include "bulwark/consensus/core/wire.hpp"

/// The snapshot of a state with rows begins with the last slot that has changed one; see saved_header.hpp.
namespace bulwark::consensus::rows {

inline constexpr char row_snapshot_mark = static_cast<char>(0xf9);

[[nodiscard]] inline bytes row_snapshot_header(slot last_changed) {
  bytes own;
  wire_writer{own}.write(last_changed);
  return saved_header(row_snapshot_mark, own);
}

}  // namespace bulwark::consensus::rows
