// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <ostream>
#include <type_traits>

/// Has GoogleTest print bulwark's enumerators by their names. The matchers include it.
namespace bulwark {

template <class Enum>
requires std::is_enum_v<Enum> && requires(Enum one) { to_string(one); }
// NOLINTNEXTLINE(readability-identifier-naming): as GoogleTest calls it
void PrintTo(const Enum& one, std::ostream* out) { *out << to_string(one); }

namespace consensus {
using bulwark::PrintTo;
}  // namespace consensus

}  // namespace bulwark
