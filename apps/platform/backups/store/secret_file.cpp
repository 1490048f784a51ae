// SPDX-License-Identifier: BSD-3-Clause
#include "secret_file.hpp"

#include <cerrno>
#include <cstring>
#include <fstream>

#include "object_store.hpp"

namespace bulwark::backups {

std::string read_secret_file(const std::string& file) {
  constexpr std::size_t bytes_max = 64u << 10;
  std::ifstream input{file, std::ios::binary};
  std::string content(bytes_max + 1, '\0');
  if (!input || input.read(content.data(), std::ssize(content)).bad())
    throw archive_error{"cannot read " + file + ": " + std::strerror(errno)};
  content.resize(static_cast<std::size_t>(input.gcount()));
  if (content.size() > bytes_max)
    throw archive_error{file + " is larger than 64 KiB; expected a key or credentials"};
  if (content.starts_with("\xef\xbb\xbf")) content.erase(0, 3);
  content.erase(content.find_last_not_of(" \t\r\n") + 1);
  return content;
}

}  // namespace bulwark::backups
