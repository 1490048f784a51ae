// SPDX-License-Identifier: BSD-3-Clause
// This library is preloaded into nodes. While the directory SYNC_DELAYS has a file that is named by the
// process ID, each sync takes as many milliseconds as that file says. A sync that is waiting ends when the
// file is removed.
#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <string>
#include <thread>

namespace {

std::chrono::milliseconds current_delay() {
  static const char* const directory = std::getenv("SYNC_DELAYS");
  long milliseconds = 0;
  if (directory) std::ifstream{directory + ('/' + std::to_string(::getpid()))} >> milliseconds;
  return std::chrono::milliseconds{milliseconds};
}

int delayed(long call, int file) {
  for (const auto began = std::chrono::steady_clock::now();
       std::chrono::steady_clock::now() - began < current_delay();)
    std::this_thread::sleep_for(std::chrono::milliseconds{10});
  return static_cast<int>(::syscall(call, file));
}

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name): the C library has reserved names
extern "C" int fsync(int file) { return delayed(SYS_fsync, file); }
extern "C" int fdatasync(int file) { return delayed(SYS_fdatasync, file); }
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
