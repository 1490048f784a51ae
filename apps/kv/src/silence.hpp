// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>

namespace bulwark::kv {

/// The kernel's measurements of an idle TCP connection.
struct silence {
  std::chrono::milliseconds idle_time{};   ///< The time since the last byte arrived.
  std::chrono::microseconds round_trip{};  ///< The shortest measured round-trip time.
};

/// Returns zeros if the kernel does not provide the values.
silence silence_of(int socket);

}  // namespace bulwark::kv
