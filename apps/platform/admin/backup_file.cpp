// SPDX-License-Identifier: BSD-3-Clause
#include "admin/backup_file.hpp"

#include "bulwark/actors/core/wire.hpp"

namespace bulwark::cluster {

namespace {

/// The number of commands (u32) follows, and then each with its length (u32). They fit into the first piece.
constexpr std::string_view first_commands_mark =
    "\xf5"
    "bwfirst";

}  // namespace

std::string work_pause_command(bool is_paused) {
  return std::string{backup_command_mark} + (is_paused ? R"({"pause":true})" : R"({"pause":false})");
}

std::string first_commands_header(const std::vector<std::string>& commands) {
  std::string header{first_commands_mark};
  wire_writer out{header};
  out.put(static_cast<std::uint32_t>(commands.size()));
  for (const auto& command : commands) out.put_bytes(command);
  return header;
}

backup_file::backup_file(const std::string& path) : saved_{path} {
  bool is_first = true, is_readable = true;
  saved_.read([&](std::string_view piece) {
    if (!std::exchange(is_first, false) || !piece.starts_with(first_commands_mark)) return;
    wire_reader in{piece.substr(first_commands_mark.size())};
    first_commands_.resize(in.take_count(sizeof(std::uint32_t)));
    for (auto& command : first_commands_) in.read(command);
    is_readable = in.good();
    header_bytes_ = piece.size() - in.left();
  });
  if (!is_readable)
    throw consensus::log_failure{consensus::log_error::damaged, path + ": its first commands cannot be read"};
}

consensus::backup_reader backup_file::reader() {
  return [this](const consensus::piece_sink& take) {
    auto skipped = header_bytes_;
    saved_.read([&](std::string_view piece) { take(piece.substr(std::exchange(skipped, 0))); });
  };
}

}  // namespace bulwark::cluster
