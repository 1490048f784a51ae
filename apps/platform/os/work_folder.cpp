// SPDX-License-Identifier: BSD-3-Clause
#include "os/work_folder.hpp"

#include <dirent.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstring>

#include "bulwark/cluster/failure.hpp"

namespace bulwark::cluster {

namespace {

constexpr std::array ending_signals{SIGINT, SIGTERM, SIGHUP};
/// A signal removes this folder.
std::atomic<const char*> guarded_path{nullptr};

/// Uses only calls that a signal handler may make.
void remove_tree(int parent, const char* name) {
  if (::unlinkat(parent, name, 0) == 0) return;
  const unique_fd folder{::openat(parent, name, O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
  alignas(dirent64) std::array<char, 2048> entries{};
  for (ssize_t size = 0; folder && (size = ::getdents64(folder.get(), entries.data(), entries.size())) > 0;)
    for (ssize_t offset = 0; offset < size;) {
      const auto* const entry = reinterpret_cast<const dirent64*>(entries.data() + offset);
      offset += entry->d_reclen;
      if (const std::string_view child = entry->d_name; child != "." && child != "..")
        remove_tree(folder.get(), entry->d_name);
    }
  ::unlinkat(parent, name, AT_REMOVEDIR);
}

void remove_and_end(int signal) {
  // Other threads may still create files.
  if (const auto* const path = guarded_path.load())
    for (int attempt = 0; attempt < 3; ++attempt) remove_tree(AT_FDCWD, path);
  static_cast<void>(std::signal(signal, SIG_DFL));
  static_cast<void>(std::raise(signal));
}

/// Leaves a signal alone that the program handles or ignores.
void replace_handlers(sighandler_t expected, sighandler_t wanted) {
  for (const int signal : ending_signals)
    if (struct sigaction present{};
        ::sigaction(signal, nullptr, &present) == 0 && present.sa_handler == expected)
      static_cast<void>(std::signal(signal, wanted));
}

}  // namespace

work_folder::work_folder(const std::filesystem::path& path)
    : path_{std::filesystem::absolute(path).string()} {
  const auto cannot_write = [&] {
    return failure{exit_code::unhealthy, path_ + " cannot be written: " + std::strerror(errno)};
  };
  if (::mkdir(path_.c_str(), S_IRWXU) != 0 && errno != EEXIST) throw cannot_write();
  lock_ = unique_fd{::open(path_.c_str(), O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)};
  struct stat found {};
  if (!lock_ || ::fstat(lock_.get(), &found) != 0) throw cannot_write();
  if (found.st_uid != ::geteuid() || (found.st_mode & (S_IRWXG | S_IRWXO)) != 0)
    throw failure{exit_code::unhealthy, path_ + " is in the way, and is not private to this user"};
  if (::flock(lock_.get(), LOCK_EX | LOCK_NB) != 0)
    throw failure{exit_code::unhealthy, "another command is working in " + path_};
  for (const auto& leftover : std::filesystem::directory_iterator{path_})
    std::filesystem::remove_all(leftover);
  if (const char* none = nullptr; guarded_path.compare_exchange_strong(none, path_.c_str()))
    replace_handlers(SIG_DFL, remove_and_end);
}

work_folder::~work_folder() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
  if (const char* own = path_.c_str(); guarded_path.compare_exchange_strong(own, nullptr))
    replace_handlers(remove_and_end, SIG_DFL);
}

}  // namespace bulwark::cluster
