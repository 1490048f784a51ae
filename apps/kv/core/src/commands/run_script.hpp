// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <string_view>

#include "execution.hpp"

namespace bulwark::kv {

inline constexpr std::string_view lacks_engine = "ERR this store runs no scripts";

/// The first line of a script or a library: `#!lua name=... flags=...`.
struct script_heading {
  bool is_there = false;
  std::string_view name{};
  function_entry flags{};
};

/// What is wrong with it; empty if nothing.
[[nodiscard]] std::string read_heading(std::string_view code, bool of_library, script_heading& into);

/// Takes keys and arguments from `numkeys key... argument...`. What is wrong with them; empty if nothing.
[[nodiscard]] std::string read_keys(arguments_view words, script_run& into);

/// `declared`: null if the script says nothing of itself. Writes exactly one reply. @pre run.scripts
void run_script(execution& run, script_run what, const function_entry* declared, bool only_reads,
                reply_builder& reply);

}  // namespace bulwark::kv
