// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <string_view>

namespace bulwark::kv {

/// Asks the processor to bring what is at this address into its cache, and does not wait for that.
inline void prefetch_line(const void* at) {
  __builtin_prefetch(at);
  // GCC takes a function that only prefetches for one without effect, and drops its calls.
  __asm__ volatile("");
}

/// The same for the first `lines_max` lines of the cache that these bytes take.
inline void prefetch_lines(std::string_view bytes, std::size_t lines_max) {
  constexpr std::size_t line_bytes = 64;
  bytes = bytes.substr(0, lines_max * line_bytes);
  for (std::size_t at = 0; at < bytes.size(); at += line_bytes) prefetch_line(&bytes[at]);
}

}  // namespace bulwark::kv
