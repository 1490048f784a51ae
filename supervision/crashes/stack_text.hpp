// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <span>
#include <string>

#include "code_address.hpp"

namespace bulwark::crashes {

/// Returns a stack trace on one line, as in "decode (png.cpp:12) <- render (main.cpp:40)". Without
/// `may_look_up`, it has only modules and offsets. The first lookup reads the debug information, which is
/// slow. This function is thread-safe.
[[nodiscard]] std::string stack_text(std::span<const code_address> frames, bool may_look_up);

/// Returns the name itself if it is not mangled.
[[nodiscard]] std::string demangled(const std::string& name);

/// Removes the return type, the template arguments and the parameters from a demangled name.
[[nodiscard]] std::string short_function_name(std::string_view name);

[[nodiscard]] std::string hexadecimal(std::uint64_t number);

}  // namespace bulwark::crashes
