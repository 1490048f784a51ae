// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/random_source.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/unix_time.hpp"

namespace bulwark {

std::int64_t unix_ms() {
  const auto now =
      is_simulated() ? simulated_process::current->system_time() : std::chrono::system_clock::now();
  return std::chrono::floor<std::chrono::milliseconds>(now.time_since_epoch()).count();
}

std::uint64_t random_source::operator()() const { return random_bits(); }

}  // namespace bulwark
