// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "row_engine.hpp"

namespace bulwark::consensus::rows {

struct rocks_settings {
  std::size_t cache_bytes = 64u << 20;  ///< All databases share this for their data, indexes and filters.
  std::size_t file_bytes = 32u << 20;   ///< The newest files have this size, and older ones are larger.
  bool compresses = true;
  std::uint64_t free_bytes_min = 32u << 20;  ///< A commit that would leave less is refused before it writes.
};

/// Returns the engine of real nodes, which is RocksDB without its write-ahead log.
[[nodiscard]] std::shared_ptr<row_engine> make_rocks_engine(const rocks_settings& settings);

}  // namespace bulwark::consensus::rows
