// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace bulwark {

/// Holds an application's value for code that does not know its type. Other releases of the program use the
/// form to decode it.
struct packed {
  std::string form{};
  std::string bytes{};
  std::uint64_t schema = 0;  ///< The fingerprint of its schema, or 0 if that was not recorded.

  [[nodiscard]] std::size_t size() const noexcept { return form.size() + bytes.size(); }
  /// The schema only describes the value, so it is not compared.
  friend bool operator==(const packed& left, const packed& right) {
    return left.form == right.form && left.bytes == right.bytes;
  }
};

}  // namespace bulwark
