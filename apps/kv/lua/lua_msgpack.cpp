// SPDX-License-Identifier: BSD-3-Clause
#include "lua_msgpack.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>

#include "lua_sandbox.hpp"

namespace bulwark::kv::lua {

namespace {

/// Deeper tables are packed as nil, which also terminates cycles.
constexpr int packed_depth_max = 16;
constexpr int unpacked_depth_max = 256;
constexpr std::int64_t steps_by_value = 3;

/// Packs values into a Lua userdata block, which it keeps on the stack.
class packer {
 public:
  explicit packer(lua_State* state) : state_{state}, slot_{lua_gettop(state) + 1} { lua_pushnil(state); }

  /// Pops the top value and packs it.
  void add_value(int depth) {
    spend(state_, steps_by_value);
    luaL_checkstack(state_, 4, "nested too deeply");
    const int type = lua_type(state_, -1);
    if (type == LUA_TSTRING)
      add_string(text_at(state_, -1));
    else if (type == LUA_TNUMBER)
      add_number(lua_tonumber(state_, -1));
    else if (type == LUA_TTABLE && depth < packed_depth_max)
      add_table(depth);
    else if (type == LUA_TBOOLEAN)
      add_head(lua_toboolean(state_, -1) != 0 ? 0xc3 : 0xc2);
    else
      add_head(0xc0);
    lua_pop(state_, 1);
  }

  [[nodiscard]] std::string_view packed() const { return {data_, size_}; }

 private:
  void add_bytes(std::string_view bytes) {
    if (bytes.size() > capacity_ - size_) {
      capacity_ = std::max<std::size_t>(64, std::max(2 * size_, size_ + bytes.size()));
      auto* larger = static_cast<char*>(lua_newuserdata(state_, capacity_));
      std::copy_n(data_, size_, larger);
      lua_replace(state_, slot_);
      data_ = larger;
    }
    size_ += bytes.copy(data_ + size_, bytes.size());
  }

  /// Appends a tag, followed by the lowest `width` bytes of a number.
  void add_head(std::uint64_t tag, std::uint64_t number = 0, std::size_t width = 0) {
    std::array<char, 9> bytes{static_cast<char>(tag)};
    for (auto at = width; at > 0; --at, number >>= 8) bytes[at] = static_cast<char>(number);
    add_bytes({bytes.data(), 1 + width});
  }

  /// The tags for widths of 1, 2, 4 and 8 bytes are consecutive. `bits` is the width that the number needs.
  void add_narrowest(std::uint64_t tag_of_one_byte, std::uint64_t number, std::uint64_t bits) {
    const auto width = std::bit_ceil((bits + 7) / 8);
    add_head(tag_of_one_byte + static_cast<std::uint64_t>(std::countr_zero(width)), number, width);
  }

  void add_string(std::string_view text) {
    spend(state_, std::ssize(text) / 64);
    if (text.size() < 32) {
      add_head(0xa0 + text.size());
    } else {
      add_narrowest(0xd9, text.size(), std::bit_width(text.size()));
    }
    add_bytes(text);
  }

  void add_number(double number) {
    if (std::isnan(number)) return add_head(0xcb, 0x7ff8ULL << 48, 8);  // Processors produce different NaNs.
    if (number >= -0x1p63 && number < 0x1p63 && number == std::trunc(number)) {
      const auto bits = static_cast<std::uint64_t>(static_cast<std::int64_t>(number));
      if (number >= -32 && number < 128) return add_head(bits);
      if (number > 0) return add_narrowest(0xcc, bits, std::bit_width(bits));
      return add_narrowest(0xd0, bits, std::bit_width(~bits) + 1);
    }
    const auto single = static_cast<float>(number);
    if (static_cast<double>(single) == number) {
      add_head(0xca, std::bit_cast<std::uint32_t>(single), 4);
    } else {
      add_head(0xcb, std::bit_cast<std::uint64_t>(number), 8);
    }
  }

  /// A table is packed as an array if its keys are 1, 2, 3... without a gap.
  void add_table(int depth) {
    std::uint64_t count = 0;
    double highest = 0;
    for (lua_pushnil(state_); lua_next(state_, -2) != 0; lua_pop(state_, 1)) {
      ++count;
      const auto key = lua_type(state_, -2) == LUA_TNUMBER ? lua_tonumber(state_, -2) : 0;
      highest = key >= 1 && key == std::trunc(key) ? std::max(highest, key) : HUGE_VAL;
    }
    const bool is_array = highest == static_cast<double>(count);
    if (count < 16) {
      add_head((is_array ? 0x90 : 0x80) + count);
    } else {
      add_narrowest(is_array ? 0xdb : 0xdd, count, count <= 0xffff ? 16 : 32);
    }
    if (is_array) {
      for (int at = 1; at <= static_cast<int>(count); ++at) {
        lua_rawgeti(state_, -1, at);
        add_value(depth + 1);
      }
      return;
    }
    for (lua_pushnil(state_); lua_next(state_, -2) != 0;) {
      lua_pushvalue(state_, -2);
      add_value(depth + 1);  // Packs the copy of the key.
      add_value(depth + 1);  // Packs the value.
    }
  }

  lua_State* state_;
  int slot_;
  char* data_ = nullptr;
  std::size_t size_ = 0, capacity_ = 0;
};

class unpacker {
 public:
  unpacker(lua_State* state, std::string_view packed) : state_{state}, rest_{packed} {}

  void push_value(int depth) {
    spend(state_, steps_by_value);
    if (depth > unpacked_depth_max) refuse_nesting(state_, "nested too deeply");
    luaL_checkstack(state_, 4, "too many values: use unpack_one or unpack_limit");
    const auto tag = take_number(1);
    const auto tag_in = [tag](std::uint64_t first, std::uint64_t last) {
      return tag >= first && tag <= last;
    };
    const auto width = [tag](std::uint64_t one_byte_tag) { return std::size_t{1} << (tag - one_byte_tag); };
    if (tag_in(0x00, 0x7f) || tag_in(0xe0, 0xff))
      return lua_pushnumber(state_, static_cast<std::int8_t>(tag));
    if (tag_in(0x80, 0x9f)) return push_table(tag < 0x90, tag % 16, depth);
    if (tag_in(0xa0, 0xbf)) return push_string(tag % 32);
    if (tag_in(0xc4, 0xc6)) return push_string(take_number(width(0xc4)));
    if (tag_in(0xd9, 0xdb)) return push_string(take_number(width(0xd9)));
    if (tag_in(0xdc, 0xdf)) return push_table(tag >= 0xde, take_number(tag % 2 == 0 ? 2 : 4), depth);
    if (tag_in(0xcc, 0xcf)) return lua_pushnumber(state_, static_cast<double>(take_number(width(0xcc))));
    if (tag_in(0xd0, 0xd3)) return push_signed(width(0xd0));
    if (tag_in(0xc2, 0xc3)) return lua_pushboolean(state_, tag == 0xc3 ? 1 : 0);
    if (tag == 0xca)
      return lua_pushnumber(state_, std::bit_cast<float>(static_cast<std::uint32_t>(take_number(4))));
    if (tag == 0xcb) return lua_pushnumber(state_, std::bit_cast<double>(take_number(8)));
    if (tag != 0xc0) luaL_error(state_, "Bad data format in input.");
    lua_pushnil(state_);
  }

  [[nodiscard]] std::size_t left() const { return rest_.size(); }

 private:
  std::string_view take_bytes(std::size_t count) {
    if (count > rest_.size()) luaL_error(state_, "Missing bytes in input.");
    const auto taken = rest_.substr(0, count);
    rest_.remove_prefix(count);
    return taken;
  }

  std::uint64_t take_number(std::size_t width) {
    std::uint64_t number = 0;
    for (const char byte : take_bytes(width)) number = number << 8 | static_cast<unsigned char>(byte);
    return number;
  }

  void push_signed(std::size_t width) {
    const auto unused = 64 - 8 * width;
    const auto number = static_cast<std::int64_t>(take_number(width) << unused) >> unused;
    lua_pushnumber(state_, static_cast<double>(number));
  }

  void push_string(std::size_t size) {
    const auto text = take_bytes(size);
    spend(state_, std::ssize(text) / 64);
    push_text(state_, text);
  }

  void push_table(bool is_map, std::uint64_t count, int depth) {
    lua_newtable(state_);
    for (std::uint64_t at = 1; at <= count; ++at) {
      if (is_map) {
        push_value(depth + 1);
      } else {
        lua_pushnumber(state_, static_cast<double>(at));
      }
      push_value(depth + 1);
      lua_rawset(state_, -3);
    }
  }

  lua_State* state_;
  std::string_view rest_;
};

int pack_messages(lua_State* state) {
  const int count = lua_gettop(state);
  luaL_argcheck(state, count > 0, 1, "nothing to pack");
  packer out{state};
  for (int at = 1; at <= count; ++at) {
    lua_pushvalue(state, at);
    out.add_value(0);
  }
  push_text(state, out.packed());
  return 1;
}

/// Pushes the offset of the remaining input, or -1 if there is none, followed by at most `limit` values.
int unpack_from(lua_State* state, double offset, double limit) {
  const auto packed = text_at(state, 1);
  if (!(offset >= 0 && offset <= static_cast<double>(packed.size()) && limit >= 0))
    return luaL_error(state, "the offset or the limit is out of range");
  lua_settop(state, 1);
  unpacker in{state, packed.substr(static_cast<std::size_t>(offset))};
  while (in.left() > 0 && lua_gettop(state) <= limit) in.push_value(0);
  lua_pushnumber(state, in.left() == 0 ? -1 : static_cast<double>(packed.size() - in.left()));
  lua_insert(state, 2);
  return lua_gettop(state) - 1;
}

int unpack_all(lua_State* state) { return unpack_from(state, 0, HUGE_VAL) - 1; }
int unpack_one(lua_State* state) { return unpack_from(state, luaL_optnumber(state, 2, 0), 1); }
int unpack_limit(lua_State* state) {
  const auto limit = luaL_checknumber(state, 2);
  return unpack_from(state, luaL_optnumber(state, 3, 0), limit);
}

}  // namespace

void open_msgpack(lua_State* state) {
  static constexpr auto functions = std::to_array<luaL_Reg>({{"pack", pack_messages},
                                                             {"unpack", unpack_all},
                                                             {"unpack_one", unpack_one},
                                                             {"unpack_limit", unpack_limit},
                                                             {}});
  luaL_register(state, "cmsgpack", functions.data());
  lua_pop(state, 1);
}

}  // namespace bulwark::kv::lua
