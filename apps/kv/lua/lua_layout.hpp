// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <lua.hpp>
#include <string_view>

/// These structs mirror the first fields of the Lua objects that the work meter inspects. Lua installs no
/// header for them, and 5.1.5 is the final release of 5.1.
namespace bulwark::kv::lua::layout {

static_assert(std::string_view{LUA_RELEASE} == "Lua 5.1.5");

/// The bytes of the string follow this header.
struct alignas(double) string {
  string* next;
  std::uint8_t type, colour, keyword;
  std::uint32_t hash;
  std::size_t size;

  [[nodiscard]] std::string_view text() const { return {reinterpret_cast<const char*>(this + 1), size}; }
};

struct value {
  std::uint64_t bits;
  int type;
};

struct table_node {
  value content;
  std::uint64_t key_bits;
  int key_type;
  table_node* next;
};

struct table {
  void* next;
  std::uint8_t type, colour, flags, log2_of_nodes;
  table* metatable;
  value* array;
  table_node* nodes;
  table_node* last_free;
  void* gray_list;
  int array_size;
};

struct interpreter {
  string** buckets;
  std::uint32_t strings;
  std::uint32_t bucket_count;  ///< It is a power of two.
  lua_Alloc allocate;
  void* heap;
  std::uint8_t current_white;
};

struct thread {
  void* next;
  std::uint8_t type, colour, status;
  value* top;
  value* base;
  interpreter* shared;
};

}  // namespace bulwark::kv::lua::layout
