// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <lua.hpp>

#include <string>
#include <string_view>
#include "bulwark/kv/core/script_engine.hpp"

// Lua raises errors with longjmp. In a function that Lua calls, no object with a destructor may therefore be
// alive during a Lua call that can fail.
namespace bulwark::kv::lua {

/// These limits affect the result of a log entry: never change them for batches of this version. A script
/// starts with them, and grant_credits() raises them.
inline constexpr std::size_t memory_bytes_max = 64u << 20;
inline constexpr std::int64_t steps_max = 10'000'000;
inline constexpr std::int64_t steps_by_number = 16;  ///< The cost of converting a number to text.

/// A Lua interpreter whose memory use, step counts and addresses are the same on every replica. It has its
/// own memory region, whose address ends in 32 zero bits, because tables are ordered by those address bits of
/// their keys. Each run starts from a copy of the same memory image. It is not thread-safe.
class sandbox {
 public:
  /// Calls `set_up` once. Throws std::system_error if the region cannot be reserved.
  explicit sandbox(lua_CFunction set_up);
  sandbox(const sandbox&) = delete;
  sandbox& operator=(const sandbox&) = delete;
  ~sandbox();

  /// Resets the interpreter to its state after `set_up`, with the full step budget.
  [[nodiscard]] lua_State* fresh();
  /// Gives the memory of an unusually large run back to the system. Call it after each run.
  void shrink();

 private:
  char* region_ = nullptr;
  lua_State* state_ = nullptr;
  std::string image_;
};

/// Charges for work that the instruction count misses. Raises an error once all steps are spent.
void spend(lua_State* state, std::int64_t steps);

/// Raises the limits of the running script; see script_credit. The steps go to a reserve, so that a single
/// library function still has at most `steps_max`, which bounds the buffers that it fills outside the
/// sandbox.
void grant_credits(lua_State* state, std::size_t credits);
/// Replaces the spent steps from the reserve. It raises no error.
void refill_steps(lua_State* state);
/// Works like spend(), but may use the reserve.
void spend_with_reserve(lua_State* state, std::int64_t steps);
/// Raises an error for input that is nested more deeply than this engine allows, although Redis accepts it.
void refuse_nesting(lua_State* state, const char* message);
/// Returns the limit that the running script has reached, if any.
[[nodiscard]] script_limit reached_limit(lua_State* state);

/// Makes the next step fail. It raises no error itself, so it may be called from within Lua.
void use_up_steps(lua_State* state);

/// Pushes the compiled function, or pushes an error and returns false. It spends steps, and raises an error
/// if they run out.
[[nodiscard]] bool compile(lua_State* state, std::string_view code, const char* name);

inline void spend_if_number(lua_State* state, int index) {
  if (lua_type(state, index) == LUA_TNUMBER) spend(state, steps_by_number);
}

/// Returns the argument at `index` as a string.
inline std::string_view text_at(lua_State* state, int index) {
  spend_if_number(state, index);
  std::size_t size = 0;
  const char* text = luaL_checklstring(state, index, &size);
  return {text, size};
}
inline void push_text(lua_State* state, std::string_view text) {
  lua_pushlstring(state, text.data(), text.size());
}

}  // namespace bulwark::kv::lua
