// SPDX-License-Identifier: BSD-3-Clause
#include "checked_file.hpp"

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/consensus/crc32c.hpp"
#include "log/log_files.hpp"
#include "log/snapshots/snapshot_format.hpp"

namespace bulwark::consensus::rows {

void write_checked_file(file_layer& files, const std::filesystem::path& path, std::string_view content) try {
  std::string checksum;
  wire_writer{checksum}.put(crc32c(content));
  write_durably(files, path, {checksum, content});
} catch (const std::system_error& error) {
  throw to_log_failure(error, path.parent_path());
}

std::optional<std::string> read_checked_file(file_layer& files, const std::filesystem::path& path) try {
  auto content = read_all(*files.open(path, open_mode::read));
  files.sync_directory(path.parent_path());
  std::uint32_t checksum = 0;
  if (!wire_reader{content}.get(checksum) || checksum != crc32c(content.erase(0, sizeof checksum)))
    throw log_failure{log_error::damaged, path.string() + ": the file does not match its checksum"};
  return content;
} catch (const std::system_error& error) {
  if (error.code() == std::errc::no_such_file_or_directory) return std::nullopt;
  throw to_log_failure(error, path.parent_path());
}

}  // namespace bulwark::consensus::rows
