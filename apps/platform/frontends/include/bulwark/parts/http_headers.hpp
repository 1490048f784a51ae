// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace bulwark {

/// Holds the header fields of an HTTP message in their order.
struct http_headers : std::vector<std::pair<std::string, std::string>> {
  using vector::vector;

  /// Returns the first field with this name in any letter case, or an empty string.
  [[nodiscard]] std::string_view value_of(std::string_view name) const;
  /// Returns what follows "Bearer " in the Authorization field, or an empty string.
  [[nodiscard]] std::string bearer_token() const;
  /// Returns the value of a cookie as the client has sent it, or an empty string.
  [[nodiscard]] std::string cookie(std::string_view name) const;

  /// Says why the fields cannot be sent, or returns an empty string. It never quotes a value.
  [[nodiscard]] std::string validate() const;
};

namespace detail {
/// Returns whether the text is valid as a method or as the name of a header field.
[[nodiscard]] bool is_http_token(std::string_view text);
}  // namespace detail

}  // namespace bulwark
