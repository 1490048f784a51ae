// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "archive_reader.hpp"
#include "backup/group_replay.hpp"

namespace bulwark::backups {

/// Returns a counter of fencing tokens that is above all that the original cluster can have issued by now.
using token_raiser = std::function<std::uint64_t(std::uint64_t counter)>;

[[nodiscard]] token_raiser raiser_for(const restore_point& point, std::int64_t now_ms);

struct replay_options {
  consensus::replay_program program;
  /// Each group gets a folder for its rows below this one, which is removed afterwards.
  consensus::rows::row_location scratch;
};

/// Replays one group up to the point, and passes it to `use`. Throws archive_error and
/// consensus::log_failure.
void replay_group(archive_reader& archive, const restore_point& point, std::uint32_t group,
                  const replay_options& options, const std::function<void(consensus::group_replay&)>& use);

/// Writes the backup that the cluster would have saved at the point. `prepare` may change each group before
/// it is written, and gets the root first. Only one group is in memory at a time.
void extract_point(archive_reader& archive, const restore_point& point, const replay_options& options,
                   const std::function<void(std::uint32_t group, consensus::group_replay&)>& prepare,
                   const consensus::piece_sink& write);

}  // namespace bulwark::backups
