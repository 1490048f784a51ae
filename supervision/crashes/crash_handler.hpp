// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <pthread.h>

#include <cstdint>

/// Writes the raw record of a crash, which crash_record.hpp reads. It consists of lines with a key and a
/// value, and numbers are hexadecimal. The handler neither allocates nor locks, because the heap may be
/// corrupt.
namespace bulwark::crashes {

/// Both functions must be async-signal-safe.
struct crash_output {
  int (*open)() = nullptr;                   ///< Returns the descriptor for the record.
  void (*on_written)(int record) = nullptr;  ///< This may be null.
};

/// A second call only replaces the output.
void install_crash_handler(crash_output output);

/// Records where the thread is, and then kills this process without a core dump.
void record_stack_and_die(pthread_t thread);

/// Returns a number that tells this executable from its other builds.
[[nodiscard]] std::uint64_t executable_id();

}  // namespace bulwark::crashes
