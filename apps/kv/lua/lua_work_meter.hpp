// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <lua.hpp>
#include <vector>

#include "bulwark/kv/core/commands.hpp"

namespace bulwark::kv::lua {

/// Counts the work that Lua does within single instructions, such as comparing long strings, while one script
/// runs in this thread. The work has a budget of its own, so a script takes no more steps than under the
/// second rules. All costs are a part of what log entries mean: never change them for the third rules.
struct work_meter {
  work_meter(lua_State* running, store_rules rules);
  work_meter(const work_meter&) = delete;
  work_meter& operator=(const work_meter&) = delete;
  ~work_meter();

  lua_State* const state;
  const bool is_counting;
  std::int64_t units_left = 2'000'000'000;  ///< A unit is about a nanosecond.
  bool has_rehashed_strings = false;
  std::vector<void*> json_buffers;
};

/// Returns whether the running script is limited by a meter, as it is from the third rules on.
[[nodiscard]] bool is_work_metered();
/// Never raises an error. If the budget is used up, the script fails at its next step.
void count_work(std::size_t units);

/// Adds to the budget of the running script.
void grant_work(std::int64_t units);
/// Frees what cjson holds outside of Lua's memory. Call it when a memory error is about to jump past cjson's
/// cleanup.
void free_json_buffers();

}  // namespace bulwark::kv::lua
