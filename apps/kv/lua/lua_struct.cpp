// SPDX-License-Identifier: BSD-3-Clause
#include "lua_struct.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>

#include "lua_sandbox.hpp"

namespace bulwark::kv::lua {

namespace {

struct field {
  char letter = 0;
  std::size_t size = 0;     ///< It is 0 for a string whose size the format does not give.
  std::size_t padding = 0;  ///< The padding precedes the field.

  [[nodiscard]] bool is_text() const { return letter == 'c' || letter == 's'; }
};

/// Reads the format, which is the first argument.
class record_format {
 public:
  explicit record_format(lua_State* state) : state_{state}, rest_{text_at(state, 1)} {
    spend(state, 2 * std::ssize(rest_));
  }

  /// Returns false at the end of the format. `offset` is the size of the record so far.
  bool next(std::size_t offset, field& into) {
    while (!rest_.empty()) {
      const char letter = rest_.front();
      rest_.remove_prefix(1);
      if (letter == '<' || letter == '>') {
        is_big_endian_ = letter == '>';
      } else if (letter == '!') {
        alignment_ = take_count(8);
        if (!std::has_single_bit(alignment_)) luaL_error(state_, "the alignment is not a power of 2");
      } else if (letter != ' ') {
        into = {letter, size_of(letter)};
        if (!into.is_text()) into.padding = (0 - offset) & (std::min(into.size, alignment_) - 1);
        return true;
      }
    }
    return false;
  }

  /// Returns the bit shift of byte `at` in a number of `size` bytes.
  [[nodiscard]] std::size_t shift_of(std::size_t at, std::size_t size) const {
    return 8 * (is_big_endian_ ? size - 1 - at : at);
  }

 private:
  std::size_t take_count(std::size_t fallback) {
    const auto digits = rest_.substr(0, rest_.find_first_not_of("0123456789"));
    if (digits.size() > 9) luaL_error(state_, "integral size overflow");
    rest_.remove_prefix(digits.size());
    std::size_t count = 0;
    for (const char digit : digits) count = 10 * count + static_cast<std::size_t>(digit - '0');
    return digits.empty() ? fallback : count;
  }

  std::size_t size_of(char letter) {
    if (letter == 'c') return take_count(1);
    if (letter == 'i' || letter == 'I') {
      const auto size = take_count(4);
      if (size < 1 || size > 8) luaL_error(state_, "integers have 1 to 8 bytes");
      return size;
    }
    constexpr std::string_view letters = "sxbBhHflLTd", sizes = "01112248888";
    const auto index = letters.find(letter);
    if (index == std::string_view::npos) luaL_error(state_, "invalid format option '%c'", letter);
    return static_cast<std::size_t>(sizes[index] - '0');
  }

  lua_State* state_;
  std::string_view rest_;
  std::size_t alignment_ = 1;
  bool is_big_endian_ = false;
};

/// NaN and numbers outside the 64-bit range get the same encoding on all processors.
std::uint64_t bits_of(char letter, double number) {
  if (std::isnan(number)) {
    if (letter == 'f') return 0x7fc0ULL << 16;
    return letter == 'd' ? 0x7ff8ULL << 48 : 0;
  }
  if (letter == 'f') return std::bit_cast<std::uint32_t>(static_cast<float>(number));
  if (letter == 'd') return std::bit_cast<std::uint64_t>(number);
  if (number < -0x1p63 || number >= 0x1p64) return 0;
  return number < 0 ? static_cast<std::uint64_t>(static_cast<std::int64_t>(number))
                    : static_cast<std::uint64_t>(number);
}

double number_of(const field& item, std::uint64_t bits) {
  if (item.letter == 'f') return std::bit_cast<float>(static_cast<std::uint32_t>(bits));
  if (item.letter == 'd') return std::bit_cast<double>(bits);
  const auto unused = (64 - 8 * item.size) % 64;
  return item.letter >= 'a' ? static_cast<double>(static_cast<std::int64_t>(bits << unused) >> unused)
                            : static_cast<double>(bits);
}

int pack_record(lua_State* state) {
  record_format format{state};
  lua_pushnil(state);  // This separates the arguments from the values that the buffer pushes.
  luaL_Buffer out;
  luaL_buffinit(state, &out);
  std::size_t size = 0;
  const auto add = [&](std::string_view bytes) {
    spend(state, std::ssize(bytes) / 16);
    luaL_addlstring(&out, bytes.data(), bytes.size());
    size += bytes.size();
  };
  int argument = 1;
  for (field item; format.next(size, item);) {
    std::array<char, 8> bytes{};
    add({bytes.data(), item.padding});
    if (item.is_text()) {
      const auto text = text_at(state, ++argument);
      luaL_argcheck(state, text.size() >= item.size, argument, "string too short");
      add(item.size == 0 ? text : text.substr(0, item.size));
      add({bytes.data(), item.letter == 's' ? 1U : 0U});
      continue;
    }
    const auto bits = item.letter == 'x' ? 0 : bits_of(item.letter, luaL_checknumber(state, ++argument));
    for (std::size_t at = 0; at < item.size; ++at)
      bytes[at] = static_cast<char>(bits >> format.shift_of(at, item.size));
    add({bytes.data(), item.size});
  }
  luaL_pushresult(&out);
  return 1;
}

/// Pops the last unpacked value, which is the length for the format `c0`.
std::size_t take_length(lua_State* state, std::size_t limit) {
  if (lua_gettop(state) == 2 || !lua_isnumber(state, -1))
    luaL_error(state, "format 'c0' needs a previous size");
  const auto length = lua_tonumber(state, -1);
  lua_pop(state, 1);
  return length >= 0 && length <= static_cast<double>(limit) ? static_cast<std::size_t>(length) : limit + 1;
}

/// Returns the values, and the position after the record.
int unpack_record(lua_State* state) {
  record_format format{state};
  const auto data = text_at(state, 2);
  const auto position = luaL_optnumber(state, 3, 1);
  luaL_argcheck(state, position >= 1 && position <= static_cast<double>(data.size() + 1), 3,
                "offset out of range");
  lua_settop(state, 2);
  auto from = static_cast<std::size_t>(position) - 1;
  for (field item; format.next(from, item); from += item.size + (item.letter == 's' ? 1 : 0)) {
    luaL_checkstack(state, 2, "too many results");
    from += item.padding;
    if (item.letter == 'c' && item.size == 0) item.size = take_length(state, data.size());
    if (item.letter == 's') item.size = std::min(data.find('\0', from), data.size()) - from;
    spend(state, static_cast<std::int64_t>(std::min(item.size, data.size()) / 64));
    luaL_argcheck(state, from + item.size + (item.letter == 's' ? 1 : 0) <= data.size(), 2,
                  "data string too short");
    if (item.is_text()) push_text(state, data.substr(from, item.size));
    if (item.is_text() || item.letter == 'x') continue;
    std::uint64_t bits = 0;
    for (std::size_t at = 0; at < item.size; ++at)
      bits |= std::uint64_t{static_cast<unsigned char>(data[from + at])} << format.shift_of(at, item.size);
    lua_pushnumber(state, number_of(item, bits));
  }
  lua_pushnumber(state, static_cast<double>(from + 1));
  return lua_gettop(state) - 2;
}

int size_of_record(lua_State* state) {
  record_format format{state};
  std::size_t size = 0;
  for (field item; format.next(size, item); size += item.padding + item.size)
    luaL_argcheck(state, item.size > 0, 1, "options 'c0' and 's' have no fixed size");
  lua_pushnumber(state, static_cast<double>(size));
  return 1;
}

}  // namespace

void open_struct(lua_State* state) {
  static constexpr auto functions = std::to_array<luaL_Reg>(
      {{"pack", pack_record}, {"unpack", unpack_record}, {"size", size_of_record}, {}});
  luaL_register(state, "struct", functions.data());
  lua_pop(state, 1);
}

}  // namespace bulwark::kv::lua
