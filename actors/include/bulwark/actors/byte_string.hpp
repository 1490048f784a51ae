// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/json_value.hpp"

namespace bulwark {

/// Holds arbitrary bytes, which JSON shows in Base64. A std::string must hold UTF-8 to survive JSON.
struct byte_string {
  std::string bytes{};

  friend bool operator==(const byte_string&, const byte_string&) = default;
};
BULWARK_FIELDS(byte_string)

template <>
struct json_converter<byte_string> {
  static json_value write(const byte_string& value);
  /// Also accepts the URL-safe alphabet and missing padding.
  static byte_string read(const json_value& json);
  static json_value schema();
};

}  // namespace bulwark
