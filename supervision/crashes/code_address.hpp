// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string_view>

namespace bulwark::crashes {

/// Identifies code in all processes of a program, which load it at different addresses.
struct code_address {
  std::string_view module;  ///< The path of a shared library, "" for the executable, or "?" for neither.
  std::uint64_t offset = 0;
};

/// This function is async-signal-safe.
[[nodiscard]] code_address portable_address(std::uintptr_t address) noexcept;
/// Returns 0 if this process has not loaded the module.
[[nodiscard]] std::uintptr_t local_address(const code_address& code) noexcept;

}  // namespace bulwark::crashes
