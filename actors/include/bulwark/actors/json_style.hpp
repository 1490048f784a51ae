// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <utility>

namespace bulwark {

/// Varies how as_json(), from_json() and json_schema() treat values at any depth; see docs/types.md.
struct json_style {
  bool ignores_unknown_fields = false;
  /// Writes 64-bit integers as strings, because JavaScript rounds large numbers, and reads both forms.
  bool quotes_64_bit_integers = false;
  /// Reads the values that are written although their schema lacks them: a number for an enum without a name
  /// for it, and null for a NaN.
  bool reads_irregular_values = false;

  /// Calls the function with this style as the current one of its thread, and returns its result.
  template <class Function>
  auto apply(const Function& convert) const {
    struct restorer {
      ~restorer() { current() = outer; }
      json_style outer;
    };
    const restorer at_exit{std::exchange(current(), *this)};
    return convert();
  }

  [[nodiscard]] static json_style& current() noexcept {
    static thread_local json_style style;
    return style;
  }
};

}  // namespace bulwark
