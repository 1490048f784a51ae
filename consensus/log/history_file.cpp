// SPDX-License-Identifier: BSD-3-Clause
#include "history_file.hpp"

#include <system_error>

#include "bulwark/consensus/file_layer.hpp"
#include "checked_text.hpp"
#include "log_files.hpp"

namespace bulwark::consensus {

history_file::history_file(const std::filesystem::path& log_directory) : path_{log_directory / "history"} {
  try {
    stored_ = read();
    attempted_ = stored_;
  } catch (const std::system_error& error) {
    throw to_log_failure(error);
  }
}

std::string history_file::read() const {
  if (!std::filesystem::exists(path_)) return {};
  return read_all(*system_files().open(path_, open_mode::read));
}

disk_memory history_file::memory() const {
  if (!has_checksum(stored_)) return {};
  return disk_memory::decode(stored_).value_or(disk_memory{});
}

bool history_file::store(const disk_memory& memory) {
  try {
    // A current history in a directory that was rolled back under the running node would hide the rollback.
    const auto found = read();
    if (found != stored_ && found != attempted_) return false;
    stored_ = found;
    attempted_ = with_checksum(memory.encode());
    write_whole(path_, attempted_);
    stored_ = attempted_;
    return true;
  } catch (const std::system_error&) {
    return false;
  }
}

}  // namespace bulwark::consensus
