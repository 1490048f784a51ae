// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>

namespace bulwark::kv {

/// One line of the keyspace section of INFO.
struct database_size {
  std::uint8_t database = 0;
  std::uint64_t keys = 0;
  std::uint64_t expiring = 0;
};

}  // namespace bulwark::kv
