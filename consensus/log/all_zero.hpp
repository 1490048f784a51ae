// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstring>
#include <string_view>

namespace bulwark::consensus {

inline bool all_zero(std::string_view data) {
  return data.empty() ||
         (data.front() == '\0' && std::memcmp(data.data(), data.data() + 1, data.size() - 1) == 0);
}

}  // namespace bulwark::consensus
