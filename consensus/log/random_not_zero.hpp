// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>

#include "bulwark/actors/simulated_process.hpp"

namespace bulwark::consensus {

inline std::uint64_t random_not_zero() { return random_bits() | 1; }

}  // namespace bulwark::consensus
