// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <string_view>

#include "execution.hpp"

namespace bulwark::kv {

inline constexpr std::string_view lacks_engine = "ERR this store runs no scripts";

/// The first line of a script or a library: `#!lua name=... flags=...`.
struct script_heading {
  bool is_present = false;
  std::string_view name{};
  function_entry flags{};
};

/// Returns an error message, or an empty string on success.
[[nodiscard]] std::string read_heading(std::string_view code, bool is_library, script_heading& into);

/// Parses `numkeys key... argument...`. Returns an error message, or an empty string on success.
[[nodiscard]] std::string read_keys(arguments_view words, script_run& into);

/// Writes exactly one reply. `declared` is null if the script has no heading that declares flags.
/// @pre run.scripts
void run_script(execution& run, script_run invocation, const function_entry* declared, bool only_reads,
                reply_builder& reply);

}  // namespace bulwark::kv
