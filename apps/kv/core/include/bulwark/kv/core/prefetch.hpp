// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <string_view>

namespace bulwark::kv {

/// Asks the processor to load the cache line at this address, without waiting for it.
inline void prefetch_line(const void* address) {
  __builtin_prefetch(address);
  // GCC assumes that a function that only prefetches has no effect, and removes its calls.
  __asm__ volatile("");
}

/// Prefetches at most the first `lines_max` cache lines of `bytes`.
inline void prefetch_lines(std::string_view bytes, std::size_t lines_max) {
  constexpr std::size_t line_bytes = 64;
  bytes = bytes.substr(0, lines_max * line_bytes);
  for (std::size_t at = 0; at < bytes.size(); at += line_bytes) prefetch_line(&bytes[at]);
}

}  // namespace bulwark::kv
