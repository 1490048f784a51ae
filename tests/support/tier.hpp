// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdlib>
#include <string_view>

namespace bulwark::test {

/// Chooses the size of a test: `quick` in tests/run, and `full` in tests/long, which sets BULWARK_TIER=long.
template <class Size>
Size sized(Size quick, Size full) {
  const char* tier = std::getenv("BULWARK_TIER");
  const bool is_long = tier != nullptr && std::string_view{tier} == "long";
  return is_long ? full : quick;
}

}  // namespace bulwark::test
