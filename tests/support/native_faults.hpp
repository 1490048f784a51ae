// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <cstdlib>
#include <list>
#include <stdexcept>
#include <string>

/// Real faults for the tests of isolation and of crash reports.
namespace native_faults {

inline int* volatile nowhere = nullptr;
inline void (*volatile no_function)() = nullptr;
inline volatile bool goes_on = true;

[[gnu::noinline]] inline void write_to_null() { *nowhere = 1; }

[[gnu::noinline]] inline int recurse(int depth) {
  std::array<volatile int, 256> frame{depth};
  return goes_on ? recurse(depth + 1) + frame[0] : 0;
}

[[gnu::noinline]] inline void spin() {
  while (goes_on) {
  }
}

/// It stops at 1 GiB, in case the limit does not work.
[[gnu::noinline]] inline void hoard() {
  std::list<std::string> blocks;
  while (blocks.size() < 1024) blocks.emplace_back(1u << 20, 'x');
  spin();
}

[[gnu::noinline]] inline void fail() { throw std::out_of_range{"the input is confidential"}; }

/// Any other name has no effect.
[[gnu::noinline]] inline void commit(const std::string& fault) {
  const rlimit no_core_dumps{0, 0};
  ::setrlimit(RLIMIT_CORE, &no_core_dumps);
  if (fault == "null") write_to_null();
  if (fault == "null call") no_function();
  if (fault == "abort") std::abort();
  if (fault == "overflow") recurse(0);
  if (fault == "memory") hoard();
  if (fault == "loop") spin();
  if (fault == "kill") ::raise(SIGKILL);
  if (fault == "exit") std::exit(0);
  if (fault == "throw") fail();
  if (fault == "terminate") []() noexcept { fail(); }();
  if (fault == "garbage")
    for (int descriptor = 3; descriptor < 1024; ++descriptor)
      ::send(descriptor, "these bytes are no frame", 24, MSG_NOSIGNAL);
}

}  // namespace native_faults
