// SPDX-License-Identifier: BSD-3-Clause
#include "lua_work_meter.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <string_view>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/core/stable_hash.hpp"
#include "lua_layout.hpp"
#include "lua_sandbox.hpp"

namespace bulwark::kv::lua {

// The build redirects Lua's calls of NAME to __wrap_NAME; see CMakeLists.txt.
#pragma GCC visibility push(hidden)
layout::string* real_intern(layout::thread*, const char*, std::size_t) asm("luaS_newlstr");
layout::string* metered_intern(layout::thread*, const char*, std::size_t) asm("__wrap_luaS_newlstr");
int real_parse(const char*, lua_Number*) asm("luaO_str2d");
int metered_parse(const char*, lua_Number*) asm("__wrap_luaO_str2d");
const layout::value* real_get(layout::table*, const layout::value*) asm("luaH_get");
const layout::value* metered_get(layout::table*, const layout::value*) asm("__wrap_luaH_get");
layout::value* real_set(layout::thread*, layout::table*, const layout::value*) asm("luaH_set");
layout::value* metered_set(layout::thread*, layout::table*, const layout::value*) asm("__wrap_luaH_set");
int real_next(layout::thread*, layout::table*, layout::value*) asm("luaH_next");
int metered_next(layout::thread*, layout::table*, layout::value*) asm("__wrap_luaH_next");
const layout::value* real_metamethod(layout::table*, int, layout::string*) asm("luaT_gettm");
const layout::value* metered_metamethod(layout::table*, int, layout::string*) asm("__wrap_luaT_gettm");
int real_call(layout::thread*, layout::value*, int) asm("luaD_precall");
int metered_call(layout::thread*, layout::value*, int) asm("__wrap_luaD_precall");
int real_return(layout::thread*, layout::value*) asm("luaD_poscall");
int metered_return(layout::thread*, layout::value*) asm("__wrap_luaD_poscall");
int metered_compare(const char*, const char*) asm("__wrap_strcoll");
void* tracked_malloc(std::size_t) asm("__wrap_malloc");
void* tracked_realloc(void*, std::size_t) asm("__wrap_realloc");
void tracked_free(void*) asm("__wrap_free");

// Lua's static library refers to the real streams in a way that a shared library does not allow.
std::FILE* input_of_lua asm("__wrap_stdin") = stdin;
std::FILE* output_of_lua asm("__wrap_stdout") = stdout;
std::FILE* errors_of_lua asm("__wrap_stderr") = stderr;
#pragma GCC visibility pop

namespace {

thread_local work_meter* running_meter = nullptr;

/// Lua keeps one string per bucket on average, so only colliding hashes get this far.
constexpr std::size_t bucket_length_max = 32;
constexpr std::size_t units_by_string = 250;  ///< This covers formatting a number.

layout::string*& bucket_of(const layout::interpreter& lua, std::uint32_t hash) {
  return lua.buckets[hash & (lua.bucket_count - 1)];
}

std::uint32_t full_hash_of(std::string_view text) {
  count_work(text.size());
  return static_cast<std::uint32_t>(random_stream::at(stable_hash_of(text)));
}

layout::string* find_rehashed(const layout::interpreter& lua, std::string_view text) {
  constexpr unsigned whites = 3;
  const auto hash = full_hash_of(text);
  for (auto* known = bucket_of(lua, hash); known; known = known->next) {
    count_work(known->hash == hash ? 10 + text.size() / 16 : 10);
    if (known->hash != hash || known->text() != text) continue;
    const bool is_garbage = (known->colour & ~unsigned{lua.current_white} & whites) != 0;
    if (is_garbage) known->colour ^= whites;  // It has not been swept yet, and is in use again.
    return known;
  }
  return nullptr;
}

void rehash(const layout::interpreter& lua, layout::string& created) {
  auto** link = &bucket_of(lua, created.hash);
  while (*link != &created) link = &(*link)->next;
  *link = created.next;
  created.hash = full_hash_of(created.text());
  created.next = bucket_of(lua, created.hash);
  bucket_of(lua, created.hash) = &created;
  running_meter->has_rehashed_strings = true;
}

std::size_t nodes_in(const layout::table& table) { return std::size_t{1} << table.log2_of_nodes; }

/// Lua hashes a number by the sum of its halves, which many numbers can share.
void count_collisions(const layout::table& table, const layout::value& key) {
  if (key.type != LUA_TNUMBER || nodes_in(table) <= bucket_length_max) return;
  const auto hash = static_cast<std::uint32_t>(key.bits + (key.bits >> 32));
  std::size_t length = 0;
  for (const auto* node = &table.nodes[hash % (nodes_in(table) - 1)]; node; node = node->next) ++length;
  count_work(10 * length);
}

/// Returns the position of a key in the order of `next`. It is the end if the collector has erased the key.
std::size_t position_of(layout::table& table, const layout::value& key) {
  const auto address = reinterpret_cast<std::uintptr_t>(metered_get(&table, &key));
  const auto array_size = static_cast<std::size_t>(table.array_size);
  const auto in_array = (address - reinterpret_cast<std::uintptr_t>(table.array)) / sizeof(layout::value);
  if (table.array && in_array < array_size) return in_array;
  if (nodes_in(table) == 1)
    return array_size;  // That node may be a static one, whose address differs between builds.
  const auto in_nodes =
      (address - reinterpret_cast<std::uintptr_t>(table.nodes)) / sizeof(layout::table_node);
  return array_size + std::min(in_nodes, nodes_in(table));
}

}  // namespace

work_meter::work_meter(lua_State* running, store_rules rules)
    : state{running}, is_counting{rules >= store_rules::third} {
  running_meter = this;
}

work_meter::~work_meter() {
  free_json_buffers();
  running_meter = nullptr;
}

bool is_work_metered() { return running_meter != nullptr && running_meter->is_counting; }

void count_work(std::size_t units) {
  if (!is_work_metered()) return;
  running_meter->units_left -= static_cast<std::int64_t>(units);
  if (running_meter->units_left < 0) use_up_steps(running_meter->state);
}

void grant_work(std::int64_t units) {
  if (running_meter) running_meter->units_left += units;
}

void free_json_buffers() {
  while (running_meter && !running_meter->json_buffers.empty())
    tracked_free(running_meter->json_buffers.back());
}

/// Lua hashes at most 32 bytes of a string, so similar values collide. Once a bucket is long, further strings
/// get a hash of all their bytes. Other strings keep Lua's hash, and with it their order in tables.
layout::string* metered_intern(layout::thread* thread, const char* bytes, std::size_t size) {
  if (!is_work_metered()) return real_intern(thread, bytes, size);
  const auto& lua = *thread->shared;
  count_work(units_by_string + size / 16);
  if (running_meter->has_rehashed_strings)
    if (auto* found = find_rehashed(lua, {bytes, size})) return found;
  const auto strings_before = lua.strings;
  auto* interned = real_intern(thread, bytes, size);
  std::size_t length = 0;
  for (const auto* known = bucket_of(lua, interned->hash); known; known = known->next) {
    count_work(known->size == size ? 5 + size / 16 : 5);
    ++length;
  }
  if (length > bucket_length_max && lua.strings > strings_before) rehash(lua, *interned);
  return interned;
}

int metered_parse(const char* text, lua_Number* number) {
  count_work(100 + 4 * std::strlen(text));
  return real_parse(text, number);
}

const layout::value* metered_get(layout::table* table, const layout::value* key) {
  count_collisions(*table, *key);
  return real_get(table, key);
}

layout::value* metered_set(layout::thread* thread, layout::table* table, const layout::value* key) {
  count_collisions(*table, *key);
  return real_set(thread, table, key);
}

/// One call may skip the slots of many removed entries.
int metered_next(layout::thread* thread, layout::table* table, layout::value* key) {
  if (!is_work_metered()) return real_next(thread, table, key);
  const auto from = key->type == LUA_TNIL ? 0 : position_of(*table, *key);
  const int has_more = real_next(thread, table, key);
  const auto to = has_more != 0 ? position_of(*table, *key)
                                : static_cast<std::size_t>(table->array_size) + nodes_in(*table);
  count_work(to - std::min(from, to));
  return has_more;
}

/// One lookup may pass a hundred metatables.
const layout::value* metered_metamethod(layout::table* metatable, int event, layout::string* name) {
  count_work(20);
  return real_metamethod(metatable, event, name);
}

/// One instruction may copy thousands of arguments or results.
int metered_call(layout::thread* thread, layout::value* function, int results) {
  count_work(2 * static_cast<std::size_t>(thread->top - function));
  return real_call(thread, function, results);
}

int metered_return(layout::thread* thread, layout::value* first) {
  count_work(2 * static_cast<std::size_t>(thread->top - first));
  return real_return(thread, first);
}

/// Compares bytes, as the C locale does: replicas must not depend on their locales.
int metered_compare(const char* left, const char* right) {
  if (!is_work_metered()) return std::strcoll(left, right);
  constexpr std::size_t block = 256;
  for (;; left += block, right += block) {
    count_work(25);
    const int order = std::strncmp(left, right, block);
    if (order != 0 || ::strnlen(left, block) < block) return order;
  }
}

// NOLINTBEGIN(cppcoreguidelines-no-malloc): these stand in for the allocator of a C library

void* tracked_malloc(std::size_t size) { return tracked_realloc(nullptr, size); }

void* tracked_realloc(void* block, std::size_t size) {
  if (!running_meter) return std::realloc(block, size);
  std::erase(running_meter->json_buffers, block);
  return running_meter->json_buffers.emplace_back(std::realloc(block, size));
}

void tracked_free(void* block) {
  if (running_meter) std::erase(running_meter->json_buffers, block);
  std::free(block);
}

// NOLINTEND(cppcoreguidelines-no-malloc)

}  // namespace bulwark::kv::lua
