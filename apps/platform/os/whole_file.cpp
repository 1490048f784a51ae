// SPDX-License-Identifier: BSD-3-Clause
#include "whole_file.hpp"

#include <fcntl.h>

#include <cerrno>
#include <fstream>
#include <iterator>

#include "bulwark/actors/errno_error.hpp"
#include "bulwark/cluster/failure.hpp"
#include "bulwark/cluster/unique_fd.hpp"

namespace bulwark::cluster {

namespace {

void write_all(int fd, std::string_view text, const std::string& name) {
  while (!text.empty()) {
    const auto written = ::write(fd, text.data(), text.size());
    if (written < 0 && errno == EINTR) continue;
    if (written < 0) throw_errno("cannot write " + name);
    text.remove_prefix(static_cast<std::size_t>(written));
  }
}

void sync_path(const std::filesystem::path& path) {
  const unique_fd fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (!fd || ::fsync(fd.get()) != 0) throw_errno("cannot sync " + path.string());
}

}  // namespace

std::optional<std::string> read_whole(const std::filesystem::path& file) {
  if (!std::filesystem::exists(file)) return std::nullopt;
  std::ifstream in(file, std::ios::binary);
  std::string text{std::istreambuf_iterator<char>(in), {}};
  if (!in)
    throw failure(exit_code::unhealthy,
                  "cannot read " + file.string() + ": " + std::generic_category().message(errno));
  return text;
}

void write_whole(const std::filesystem::path& file, std::string_view text) {
  const auto draft = file.string() + ".new";
  const unique_fd fd(::open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!fd) throw_errno("cannot create " + draft);
  write_all(fd.get(), text, draft);
  rename_durably(draft, file);
}

void write_if_changed(const std::filesystem::path& file, std::string_view text) {
  if (read_whole(file) != text) write_whole(file, text);
}

void rename_durably(const std::filesystem::path& from, const std::filesystem::path& to) {
  sync_path(from);
  std::filesystem::rename(from, to);
  sync_path(std::filesystem::absolute(to).parent_path());
}

}  // namespace bulwark::cluster
