// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/core/packed_value.hpp"
#include "bulwark/actors/json_value.hpp"

namespace bulwark {

enum class json_fidelity : std::uint8_t {
  plain,
  exact,  ///< Invalid UTF-8, NaN and infinity get forms that stored_value_from_json() reads back.
};

/// Returns a string, or `{"base64": ...}` if the text is not valid UTF-8.
[[nodiscard]] json_value exact_text_as_json(std::string text);

/// Shows a stored value by its recorded schema alone, so it also works for values that this program cannot
/// read. Without a usable schema, it returns the bytes in Base64.
[[nodiscard]] json_value stored_value_as_json(const packed& value,
                                              json_fidelity fidelity = json_fidelity::plain);

}  // namespace bulwark
