// SPDX-License-Identifier: BSD-3-Clause
#include "checked_text.hpp"

#include <cstdio>

#include "bulwark/consensus/crc32c.hpp"
#include "bulwark/consensus/file_layer.hpp"

namespace bulwark::consensus {
namespace {

constexpr std::string_view checksum_key = "checksum ";

std::string checksum_line(std::string_view text) {
  char line[32];
  std::snprintf(line, sizeof line, "checksum %08x\n", crc32c(text));
  return line;
}

}  // namespace

std::string with_checksum(std::string text) {
  const auto line = checksum_line(text);
  return std::move(text) + line;
}

bool has_checksum(std::string_view text) {
  const auto position = text.rfind(checksum_key);
  return position != std::string_view::npos &&
         text.substr(position) == checksum_line(text.substr(0, position));
}

std::string take_field(std::istringstream& lines, const std::string& key) {
  std::string line;
  if (!std::getline(lines, line) || !line.starts_with(key + ' ')) return {};
  return line.substr(key.size() + 1);
}

void write_whole(const std::filesystem::path& path, const std::string& contents) {
  auto& files = system_files();
  auto temporary = path;
  temporary += ".tmp";
  {
    const auto out = files.open(temporary, open_mode::create);
    write_all_at(*out, contents, 0);
    out->sync();
  }
  files.rename(temporary, path);
  files.sync_directory(path.parent_path());
}

}  // namespace bulwark::consensus
