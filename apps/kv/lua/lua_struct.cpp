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
  std::size_t size = 0;     ///< 0: that of a string, which the format does not tell
  std::size_t padding = 0;  ///< ahead of it

  [[nodiscard]] bool is_text() const { return letter == 'c' || letter == 's'; }
};

/// Reads the format, which is the first argument.
class record_format {
 public:
  explicit record_format(lua_State* state) : state_{state}, rest_{text_at(state, 1)} {
    spend(state, 2 * std::ssize(rest_));
  }

  /// False at the end. `offset`: the bytes of the record so far.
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

  /// Where in a number of that size the byte stands that is `at` in the record.
  [[nodiscard]] std::size_t shift_of(std::size_t at, std::size_t size) const {
    return 8 * (is_big_endian_ ? size - 1 - at : at);
  }

 private:
  std::size_t take_count(std::size_t otherwise) {
    const auto digits = rest_.substr(0, rest_.find_first_not_of("0123456789"));
    if (digits.size() > 9) luaL_error(state_, "integral size overflow");
    rest_.remove_prefix(digits.size());
    std::size_t count = 0;
    for (const char one : digits) count = 10 * count + static_cast<std::size_t>(one - '0');
    return digits.empty() ? otherwise : count;
  }

  std::size_t size_of(char letter) {
    if (letter == 'c') return take_count(1);
    if (letter == 'i' || letter == 'I') {
      const auto size = take_count(4);
      if (size < 1 || size > 8) luaL_error(state_, "integers have 1 to 8 bytes");
      return size;
    }
    constexpr std::string_view letters = "sxbBhHflLTd", sizes = "01112248888";
    const auto which = letters.find(letter);
    if (which == std::string_view::npos) luaL_error(state_, "invalid format option '%c'", letter);
    return static_cast<std::size_t>(sizes[which] - '0');
  }

  lua_State* state_;
  std::string_view rest_;
  std::size_t alignment_ = 1;
  bool is_big_endian_ = false;
};

/// What no integer of 64 bits holds, and what is no number, are given one form for all processors.
std::uint64_t bits_of(char letter, double number) {
  if (std::isnan(number)) return letter == 'f' ? 0x7fc0ULL << 16 : letter == 'd' ? 0x7ff8ULL << 48 : 0;
  if (letter == 'f') return std::bit_cast<std::uint32_t>(static_cast<float>(number));
  if (letter == 'd') return std::bit_cast<std::uint64_t>(number);
  if (number < -0x1p63 || number >= 0x1p64) return 0;
  return number < 0 ? static_cast<std::uint64_t>(static_cast<std::int64_t>(number))
                    : static_cast<std::uint64_t>(number);
}

double number_of(const field& its, std::uint64_t bits) {
  if (its.letter == 'f') return std::bit_cast<float>(static_cast<std::uint32_t>(bits));
  if (its.letter == 'd') return std::bit_cast<double>(bits);
  const auto unused = (64 - 8 * its.size) % 64;
  return its.letter >= 'a' ? static_cast<double>(static_cast<std::int64_t>(bits << unused) >> unused)
                           : static_cast<double>(bits);
}

int pack_record(lua_State* state) {
  record_format format{state};
  lua_pushnil(state);  // so that what the buffer puts on the stack is not taken for an argument
  luaL_Buffer out;
  luaL_buffinit(state, &out);
  std::size_t size = 0;
  const auto add = [&](std::string_view bytes) {
    spend(state, std::ssize(bytes) / 16);
    luaL_addlstring(&out, bytes.data(), bytes.size());
    size += bytes.size();
  };
  int argument = 1;
  for (field its; format.next(size, its);) {
    std::array<char, 8> bytes{};
    add({bytes.data(), its.padding});
    if (its.is_text()) {
      const auto text = text_at(state, ++argument);
      luaL_argcheck(state, text.size() >= its.size, argument, "string too short");
      add(its.size == 0 ? text : text.substr(0, its.size));
      add({bytes.data(), its.letter == 's' ? 1U : 0U});
      continue;
    }
    const auto bits = its.letter == 'x' ? 0 : bits_of(its.letter, luaL_checknumber(state, ++argument));
    for (std::size_t at = 0; at < its.size; ++at)
      bytes[at] = static_cast<char>(bits >> format.shift_of(at, its.size));
    add({bytes.data(), its.size});
  }
  luaL_pushresult(&out);
  return 1;
}

/// Of `c0`: the value that was unpacked last, which is taken back.
std::size_t take_length(lua_State* state, std::size_t most) {
  if (lua_gettop(state) == 2 || !lua_isnumber(state, -1))
    luaL_error(state, "format 'c0' needs a previous size");
  const auto length = lua_tonumber(state, -1);
  lua_pop(state, 1);
  return length >= 0 && length <= static_cast<double>(most) ? static_cast<std::size_t>(length) : most + 1;
}

/// Returns the values, and the place behind the record.
int unpack_record(lua_State* state) {
  record_format format{state};
  const auto data = text_at(state, 2);
  const auto place = luaL_optnumber(state, 3, 1);
  luaL_argcheck(state, place >= 1 && place <= static_cast<double>(data.size() + 1), 3, "offset out of range");
  lua_settop(state, 2);
  auto from = static_cast<std::size_t>(place) - 1;
  for (field its; format.next(from, its); from += its.size + (its.letter == 's' ? 1 : 0)) {
    luaL_checkstack(state, 2, "too many results");
    from += its.padding;
    if (its.letter == 'c' && its.size == 0) its.size = take_length(state, data.size());
    if (its.letter == 's') its.size = std::min(data.find('\0', from), data.size()) - from;
    spend(state, static_cast<std::int64_t>(std::min(its.size, data.size()) / 64));
    luaL_argcheck(state, from + its.size + (its.letter == 's' ? 1 : 0) <= data.size(), 2,
                  "data string too short");
    if (its.is_text()) push_text(state, data.substr(from, its.size));
    if (its.is_text() || its.letter == 'x') continue;
    std::uint64_t bits = 0;
    for (std::size_t at = 0; at < its.size; ++at)
      bits |= std::uint64_t{static_cast<unsigned char>(data[from + at])} << format.shift_of(at, its.size);
    lua_pushnumber(state, number_of(its, bits));
  }
  lua_pushnumber(state, static_cast<double>(from + 1));
  return lua_gettop(state) - 2;
}

int size_of_record(lua_State* state) {
  record_format format{state};
  std::size_t size = 0;
  for (field its; format.next(size, its); size += its.padding + its.size)
    luaL_argcheck(state, its.size > 0, 1, "options 'c0' and 's' have no fixed size");
  lua_pushnumber(state, static_cast<double>(size));
  return 1;
}

}  // namespace

void open_struct(lua_State* state) {
  static constexpr auto all = std::to_array<luaL_Reg>(
      {{"pack", pack_record}, {"unpack", unpack_record}, {"size", size_of_record}, {}});
  luaL_register(state, "struct", all.data());
  lua_pop(state, 1);
}

}  // namespace bulwark::kv::lua
