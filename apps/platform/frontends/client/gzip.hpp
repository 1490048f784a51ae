// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

namespace bulwark::fronts {

/// Decompresses all members of gzip data. Throws std::runtime_error if it is invalid or too large.
[[nodiscard]] std::string gunzip(std::string compressed, std::size_t bytes_max);

}  // namespace bulwark::fronts
