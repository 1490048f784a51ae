// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <vector>

#include "bulwark/consensus/partitioned_backup.hpp"
#include "bulwark/consensus/saved_state.hpp"

namespace bulwark::cluster {

/// The commands for the settings of continuous backups begin with this mark, which a JSON object follows.
inline constexpr std::string_view backup_command_mark =
    "\xff\xff\xff\xff"
    "bwbk";

/// Returns the command that begins or ends the pause of work; see lease/work_pause.hpp.
[[nodiscard]] std::string work_pause_command(bool is_paused);

/// Returns the bytes with which a backup begins if the restored cluster must apply these commands first.
[[nodiscard]] std::string first_commands_header(const std::vector<std::string>& commands);

/// Reads a backup file. It throws consensus::log_failure.
class backup_file {
 public:
  /// Verifies the checksums, so that only an intact file is ever loaded.
  explicit backup_file(const std::string& path);

  [[nodiscard]] const consensus::snapshot_id& id() const { return saved_.id(); }
  [[nodiscard]] const std::vector<std::string>& first_commands() const { return first_commands_; }
  /// Gives the backup without those commands. The result is valid as long as this object exists.
  [[nodiscard]] consensus::backup_reader reader();

 private:
  consensus::saved_state_reader saved_;
  std::vector<std::string> first_commands_;
  std::size_t header_bytes_ = 0;
};

}  // namespace bulwark::cluster
