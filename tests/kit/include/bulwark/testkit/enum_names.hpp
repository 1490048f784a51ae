// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <ostream>
#include <type_traits>

/// Makes GoogleTest print bulwark's enumerators by name. The matchers include this header.
namespace bulwark {

template <class Enum>
requires std::is_enum_v<Enum> && requires(Enum enumerator) { to_string(enumerator); }
// NOLINTNEXTLINE(readability-identifier-naming): GoogleTest requires this name
void PrintTo(const Enum& enumerator, std::ostream* out) { *out << to_string(enumerator); }

namespace consensus {
using bulwark::PrintTo;
}  // namespace consensus

}  // namespace bulwark
