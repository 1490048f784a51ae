// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <lua.hpp>
#include <string>
#include <string_view>

// Lua leaves functions by longjmp. So in those that it calls nothing with a destructor may live across a call
// of Lua that can fail.
namespace bulwark::kv::lua {

/// These are a part of what an entry of the log means: never change them for batches of this version.
inline constexpr std::size_t memory_bytes_max = 64u << 20;
inline constexpr std::int64_t steps_max = 10'000'000;
inline constexpr std::int64_t steps_by_number = 16;  ///< that is made into text

/// A Lua whose memory, time and addresses are the same on every replica. It lives in a region of its own
/// whose address ends in 32 zero bits, as tables are ordered by those of their keys; and each run begins with
/// a copy of the same bytes. Not thread-safe.
class box {
 public:
  /// `furnish` is called once. Throws std::system_error if there is no room for the region.
  explicit box(lua_CFunction furnish);
  box(const box&) = delete;
  box& operator=(const box&) = delete;
  ~box();

  /// As it was when it had been furnished, with all steps to spend.
  [[nodiscard]] lua_State* fresh();

 private:
  char* region_ = nullptr;
  lua_State* state_ = nullptr;
  std::string image_;
};

/// For work that the count of instructions does not see. Raises an error once all steps are spent.
void spend(lua_State* state, std::int64_t steps);

/// Makes the next step fail. It raises no error itself, so it may be called from within Lua.
void use_up_steps(lua_State* state);

/// Pushes the function that this text is, or an error; then false. Spends steps, and may raise that error.
[[nodiscard]] bool compile(lua_State* state, std::string_view code, const char* name);

inline void spend_if_number(lua_State* state, int index) {
  if (lua_type(state, index) == LUA_TNUMBER) spend(state, steps_by_number);
}

/// What a function of Lua has as argument.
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
