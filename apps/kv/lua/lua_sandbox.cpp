// SPDX-License-Identifier: BSD-3-Clause
#include "lua_sandbox.hpp"

#include <sys/mman.h>

#include <algorithm>
#include <array>
#include <bit>
#include <cerrno>
#include <cstring>
#include <new>
#include <stdexcept>
#include <system_error>
#include <utility>

#include "lua_work_meter.hpp"

namespace bulwark::kv::lua {

namespace {

constexpr std::size_t alignment = std::size_t{1} << 32;
constexpr std::size_t kept_bytes = 1u << 20;  ///< between two runs
constexpr int steps_by_hook = 1000;
constexpr std::size_t bytes_by_step = 32;
/// One instruction can compare or copy a whole string: with each so many bytes of the longest, it counts once
/// more.
constexpr std::size_t bytes_by_instruction = 32u << 10;
constexpr std::size_t bytes_by_operand = 2u << 10;  ///< likewise, of a string that is seen in use

/// At the beginning of the region. Blocks that are freed wait for the next of their size class.
struct heap {
  static constexpr std::size_t small_max = 512;

  /// Multiples of 16, then four to each power of two.
  static std::size_t rounded(std::size_t size) {
    const auto grain = size <= small_max ? 16 : std::max<std::size_t>(std::bit_floor(size - 1) / 4, 16);
    return (size + grain - 1) / grain * grain;
  }
  void*& free_of(std::size_t size) {
    if (size <= small_max) return free[size / 16];
    const auto power = std::bit_floor(size - 1);
    return free[4 * static_cast<std::size_t>(std::countr_zero(power)) +
                (size >> (std::countr_zero(power) - 2)) - 5];
  }

  void* take(std::size_t size) {
    if (auto*& first = free_of(size)) return std::exchange(first, *static_cast<void**>(first));
    if (size > memory_bytes_max - used) return nullptr;
    return reinterpret_cast<char*>(this) + std::exchange(used, used + size);
  }
  void give_back(void* block, std::size_t size) {
    *static_cast<void**>(block) = std::exchange(free_of(size), block);
  }

  std::array<void*, 128> free{};
  std::size_t used = rounded(sizeof(heap));
  std::int64_t steps_left = steps_max;
  std::size_t longest = 0;
};

heap& heap_of(lua_State* state) {
  void* its = nullptr;
  lua_getallocf(state, &its);
  return *static_cast<heap*>(its);
}

/// Arrays grow in place of an earlier block, the index of all strings has a power of two of bytes, and the
/// hashed part of a table 40 times that.
bool may_be_string(std::size_t before, std::size_t size) {
  return before == 0 && !std::has_single_bit(size % 40 == 0 ? size / 40 : size);
}

void* reallocate_in_region(void* its, void* block, std::size_t before, std::size_t size) {
  auto& from = *static_cast<heap*>(its);
  if (size > memory_bytes_max) return nullptr;
  const auto had = block ? heap::rounded(before) : 0, wanted = heap::rounded(size);
  if (wanted == had) return block;
  void* moved = size == 0 ? nullptr : from.take(wanted);
  if (size > 0 && !moved) return wanted < had ? block : nullptr;
  if (moved && block) std::memcpy(moved, block, std::min(before, size));
  if (block) from.give_back(block, had);
  from.steps_left -= static_cast<std::int64_t>(size / bytes_by_step);
  if (may_be_string(had, size)) from.longest = std::max(from.longest, size);
  return moved;
}

void* reallocate(void* region, void* block, std::size_t before, std::size_t size) {
  void* moved = reallocate_in_region(region, block, before, size);
  if (!moved && size > 0) free_json_buffers();
  return moved;
}

/// What the running function is working on stands right behind its variables. To join strings that were
/// joined before takes no memory, so this is the only trace of it.
std::size_t longest_operand(lua_State* state, lua_Debug* frame) {
  constexpr int operands = 4;
  std::size_t longest = 0;
  for (int at = 1, left = operands; left > 0; ++at, lua_pop(state, 1)) {
    const char* name = lua_getlocal(state, frame, at);
    if (!name) break;
    if (std::strcmp(name, "(*temporary)") != 0) continue;
    --left;
    if (lua_type(state, -1) == LUA_TSTRING) longest = std::max(longest, lua_objlen(state, -1));
  }
  return longest;
}

void count_instructions(lua_State* state, lua_Debug* frame) {
  if (is_work_metered()) return spend(state, steps_by_hook);
  // The second rules estimate the work on strings from their lengths.
  const auto longest = heap_of(state).longest;
  const auto operand = longest > 4 * bytes_by_operand ? longest_operand(state, frame) : 0;
  spend(state, steps_by_hook * static_cast<std::int64_t>(1 + longest / bytes_by_instruction +
                                                         operand / bytes_by_operand));
}

/// The compiler goes through a list of the earlier ones for each of these words.
std::int64_t jumps_in(std::string_view code) {
  std::int64_t count = 0;
  for (std::size_t from = 0, to = 0; from < code.size(); from = ++to) {
    while (to < code.size() && code[to] >= 'a' && code[to] <= 'z') ++to;
    const auto word = code.substr(from, to - from);
    count += word == "and" || word == "or" || word == "elseif" || word == "break" ? 1 : 0;
  }
  return count;
}

/// Asks for aligned addresses below the one that the kernel would choose. Reserving 4 GiB to find one would
/// count against `ulimit -v`.
char* map_region() {
  char* wanted = nullptr;
  for (int attempts = 0; attempts < 4096; ++attempts) {
    void* const mapped = ::mmap(wanted, memory_bytes_max, PROT_READ | PROT_WRITE,
                                MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (mapped == MAP_FAILED) break;
    const auto excess = reinterpret_cast<std::uintptr_t>(mapped) % alignment;
    if (excess == 0) return static_cast<char*>(mapped);
    wanted = wanted ? wanted - alignment : static_cast<char*>(mapped) - excess;
    ::munmap(mapped, memory_bytes_max);
  }
  throw std::system_error{ENOMEM, std::generic_category(),
                          "cannot reserve 64 MiB of addresses for scripts; check `ulimit -v`"};
}

}  // namespace

box::box(lua_CFunction furnish)
    : region_{map_region()}, state_{lua_newstate(reallocate, new (region_) heap)} {
  if (lua_cpcall(state_, furnish, nullptr) != 0) throw std::logic_error{lua_tostring(state_, -1)};
  lua_gc(state_, LUA_GCCOLLECT, 0);
  lua_sethook(state_, count_instructions, LUA_MASKCOUNT, steps_by_hook);
  heap_of(state_).steps_left = steps_max;
  image_.assign(region_, heap_of(state_).used);
}

box::~box() { ::munmap(region_, memory_bytes_max); }

lua_State* box::fresh() {
  if (const auto used = heap_of(state_).used; used > kept_bytes)
    ::madvise(region_ + kept_bytes, used - kept_bytes, MADV_DONTNEED);
  image_.copy(region_, image_.size());
  return state_;
}

void spend(lua_State* state, std::int64_t steps) {
  auto& left = heap_of(state).steps_left;
  if ((left -= std::clamp<std::int64_t>(steps, 0, steps_max + 1)) >= 0) return;
  // With each instruction from now on, so that no pcall helps.
  lua_sethook(state, count_instructions, LUA_MASKCOUNT, 1);
  lua_pushliteral(state, "the script has used up its 10000000 steps");
  lua_error(state);
}

void use_up_steps(lua_State* state) {
  heap_of(state).steps_left = -1;
  lua_sethook(state, count_instructions, LUA_MASKCOUNT, 1);
}

bool compile(lua_State* state, std::string_view code, const char* name) {
  // Lua does not check bytecode.
  if (code.starts_with(LUA_SIGNATURE[0])) return lua_pushliteral(state, "bytecode is not loaded"), false;
  // The collector, once it is started again, may go through all memory.
  spend(state, std::ssize(code) + std::int64_t{8} * lua_gc(state, LUA_GCCOUNT, 0));
  const auto jumps = jumps_in(code);
  spend(state, jumps * jumps / 16);
  lua_gc(state, LUA_GCSTOP, 0);  // the parser does not hold on to all that it uses
  const bool has_compiled = luaL_loadbuffer(state, code.data(), code.size(), name) == 0;
  lua_gc(state, LUA_GCRESTART, 0);
  return has_compiled;
}

}  // namespace bulwark::kv::lua
