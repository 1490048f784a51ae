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
constexpr std::size_t kept_bytes = 1u << 20;  ///< This much memory stays resident between runs.
/// The addresses beyond memory_bytes_max become usable in steps of that size, and count against `ulimit -d`
/// only then.
constexpr std::size_t region_bytes = 512u << 20;
static_assert(memory_bytes_max + script_credit::count_max * script_credit::memory_bytes <= region_bytes);
constexpr int steps_by_hook = 1000;
constexpr std::size_t bytes_by_step = 32;
/// One instruction can compare or copy a whole string. It costs one more step for each multiple of this size
/// in the longest string.
constexpr std::size_t bytes_by_instruction = 32u << 10;
/// An instruction also costs one more step for each multiple of this size in its longest observed operand.
constexpr std::size_t bytes_by_operand = 2u << 10;

/// The allocator's state is stored at the start of the region. Each size class has a list of free blocks.
struct heap {
  static constexpr std::size_t small_max = 512;

  /// The size classes are multiples of 16 up to small_max, and then four classes per power of two.
  static std::size_t rounded(std::size_t size) {
    const auto grain = size <= small_max ? 16 : std::max<std::size_t>(std::bit_floor(size - 1) / 4, 16);
    return (size + grain - 1) / grain * grain;
  }
  void*& free_list(std::size_t size) {
    if (size <= small_max) return free[size / 16];
    const auto power = std::bit_floor(size - 1);
    return free[4 * static_cast<std::size_t>(std::countr_zero(power)) +
                (size >> (std::countr_zero(power) - 2)) - 5];
  }

  void* allocate(std::size_t size) {
    if (auto*& first = free_list(size)) return std::exchange(first, *static_cast<void**>(first));
    if (size > bytes_max - used) return nullptr;
    while (used + size > usable) extend();
    return reinterpret_cast<char*>(this) + std::exchange(used, used + size);
  }
  /// The script must not see a failure, because other replicas would not.
  void extend() {
    if (::mprotect(reinterpret_cast<char*>(this) + usable, memory_bytes_max, PROT_READ | PROT_WRITE) != 0)
      throw std::bad_alloc{};
    usable += memory_bytes_max;
  }

  void release(void* block, std::size_t size) {
    *static_cast<void**>(block) = std::exchange(free_list(size), block);
  }

  std::array<void*, 128> free{};
  std::size_t used = rounded(sizeof(heap));
  std::int64_t steps_left = steps_max;
  std::size_t longest = 0;
  std::size_t bytes_max = memory_bytes_max;
  std::size_t usable = memory_bytes_max;
  std::int64_t reserved_steps = 0;
  script_limit reached = script_limit::none;
};
// Its size class determines the addresses of all Lua objects, and so the results of log entries.
static_assert(sizeof(heap) > 1024 && sizeof(heap) <= 1280);

heap& heap_of(lua_State* state) {
  void* region = nullptr;
  lua_getallocf(state, &region);
  return *static_cast<heap*>(region);
}

/// Rules out the other large blocks: an array replaces an earlier block, the size of the string table is a
/// power of two, and the hash part of a table is 40 times a power of two.
bool may_be_string(std::size_t before, std::size_t size) {
  return before == 0 && !std::has_single_bit(size % 40 == 0 ? size / 40 : size);
}

void* reallocate_in_region(void* region, void* block, std::size_t before, std::size_t size) {
  auto& arena = *static_cast<heap*>(region);
  if (size > arena.bytes_max) return nullptr;
  const auto old_size = block ? heap::rounded(before) : 0, new_size = heap::rounded(size);
  if (new_size == old_size) return block;
  void* moved = size == 0 ? nullptr : arena.allocate(new_size);
  if (size > 0 && !moved) return new_size < old_size ? block : nullptr;
  if (moved && block) std::memcpy(moved, block, std::min(before, size));
  if (block) arena.release(block, old_size);
  arena.steps_left -= static_cast<std::int64_t>(size / bytes_by_step);
  if (may_be_string(old_size, size)) arena.longest = std::max(arena.longest, size);
  return moved;
}

void* reallocate(void* region, void* block, std::size_t before, std::size_t size) {
  void* moved = reallocate_in_region(region, block, before, size);
  if (moved || size == 0) return moved;
  free_json_buffers();
  static_cast<heap*>(region)->reached = script_limit::memory;
  return nullptr;
}

/// The operands of the running function directly follow its local variables. Repeating a concatenation
/// allocates no memory, so the operands are the only sign of that work.
std::size_t longest_operand(lua_State* state, lua_Debug* frame) {
  constexpr int operands = 4;
  std::size_t longest = 0;
  for (int at = 1, left = operands; left > 0; ++at) {
    const char* name = lua_getlocal(state, frame, at);
    if (!name) break;
    if (std::strcmp(name, "(*temporary)") == 0) {
      --left;
      if (lua_type(state, -1) == LUA_TSTRING) longest = std::max(longest, lua_objlen(state, -1));
    }
    lua_pop(state, 1);
  }
  return longest;
}

void count_instructions(lua_State* state, lua_Debug* frame) {
  if (is_work_metered()) return spend_with_reserve(state, steps_by_hook);
  // The second rules estimate the work on strings from their lengths.
  const auto longest = heap_of(state).longest;
  const auto operand = longest > 4 * bytes_by_operand ? longest_operand(state, frame) : 0;
  spend(state, steps_by_hook * static_cast<std::int64_t>(1 + longest / bytes_by_instruction +
                                                         operand / bytes_by_operand));
}

/// Counts the keywords for which the compiler traverses a list of earlier jumps.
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
    void* const mapped =
        ::mmap(wanted, region_bytes, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (mapped == MAP_FAILED) break;
    const auto excess = reinterpret_cast<std::uintptr_t>(mapped) % alignment;
    if (excess == 0 && ::mprotect(mapped, memory_bytes_max, PROT_READ | PROT_WRITE) == 0)
      return static_cast<char*>(mapped);
    wanted = wanted ? wanted - alignment : static_cast<char*>(mapped) - excess;
    ::munmap(mapped, region_bytes);
  }
  throw std::system_error{
      ENOMEM, std::generic_category(),
      "cannot reserve 512 MiB of addresses for scripts; check `ulimit -v` and `ulimit -d`"};
}

}  // namespace

sandbox::sandbox(lua_CFunction set_up)
    : region_{map_region()}, state_{lua_newstate(reallocate, new (region_) heap)} {
  if (lua_cpcall(state_, set_up, nullptr) != 0) throw std::logic_error{lua_tostring(state_, -1)};
  lua_gc(state_, LUA_GCCOLLECT, 0);
  lua_sethook(state_, count_instructions, LUA_MASKCOUNT, steps_by_hook);
  heap_of(state_).steps_left = steps_max;
  image_.assign(region_, heap_of(state_).used);
}

sandbox::~sandbox() { ::munmap(region_, region_bytes); }

void sandbox::shrink() {
  if (heap_of(state_).usable > memory_bytes_max) static_cast<void>(fresh());
}

lua_State* sandbox::fresh() {
  if (heap_of(state_).usable > memory_bytes_max)
    ::mprotect(region_ + memory_bytes_max, region_bytes - memory_bytes_max, PROT_NONE);
  if (const auto used = heap_of(state_).used; used > kept_bytes)
    ::madvise(region_ + kept_bytes, used - kept_bytes, MADV_DONTNEED);
  image_.copy(region_, image_.size());
  return state_;
}

void spend(lua_State* state, std::int64_t steps) {
  auto& left = heap_of(state).steps_left;
  if ((left -= std::clamp<std::int64_t>(steps, 0, steps_max + 1)) >= 0) return;
  // From now on the hook fails every instruction, so that pcall cannot keep the script running.
  use_up_steps(state);
  lua_pushliteral(state, "the script has used up its 10000000 steps");
  lua_error(state);
}

void grant_credits(lua_State* state, std::size_t credits) {
  auto& arena = heap_of(state);
  if (arena.reached == script_limit::steps) return;
  arena.reserved_steps += static_cast<std::int64_t>(credits) * script_credit::steps;
  arena.bytes_max = std::min(arena.bytes_max + credits * script_credit::memory_bytes, region_bytes);
  grant_work(static_cast<std::int64_t>(credits) * script_credit::work_units);
}

void refill_steps(lua_State* state) {
  auto& arena = heap_of(state);
  const auto refill = std::min(arena.reserved_steps, steps_max - arena.steps_left);
  arena.reserved_steps -= refill;
  arena.steps_left += refill;
}

void spend_with_reserve(lua_State* state, std::int64_t steps) {
  heap_of(state).steps_left -= steps;
  refill_steps(state);
  spend(state, 0);
}

void refuse_nesting(lua_State* state, const char* message) {
  if (auto& reached = heap_of(state).reached; reached == script_limit::none) reached = script_limit::nesting;
  luaL_error(state, "%s", message);
}

script_limit reached_limit(lua_State* state) { return heap_of(state).reached; }

void use_up_steps(lua_State* state) {
  heap_of(state).reached = script_limit::steps;
  heap_of(state).reserved_steps = 0;
  heap_of(state).steps_left = -1;
  lua_sethook(state, count_instructions, LUA_MASKCOUNT, 1);
}

bool compile(lua_State* state, std::string_view code, const char* name) {
  // Lua does not check bytecode.
  if (code.starts_with(LUA_SIGNATURE[0])) {
    lua_pushliteral(state, "bytecode is not loaded");
    return false;
  }
  // The garbage collector may traverse all memory when it is restarted.
  spend(state, std::ssize(code) + std::int64_t{8} * lua_gc(state, LUA_GCCOUNT, 0));
  const auto jumps = jumps_in(code);
  spend(state, jumps * jumps / 16);
  lua_gc(state, LUA_GCSTOP, 0);  // The parser does not keep references to all objects that it uses.
  const bool has_compiled = luaL_loadbuffer(state, code.data(), code.size(), name) == 0;
  lua_gc(state, LUA_GCRESTART, 0);
  return has_compiled;
}

}  // namespace bulwark::kv::lua
