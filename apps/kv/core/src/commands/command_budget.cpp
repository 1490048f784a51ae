// SPDX-License-Identifier: BSD-3-Clause
#include "command_budget.hpp"

#include <algorithm>

#include "bulwark/kv/core/script_engine.hpp"

namespace bulwark::kv {
namespace {

constexpr std::uint64_t mebibyte = 1u << 20;
/// This much growth and work is always allowed, so that consumers can empty a store that is too full.
constexpr std::uint64_t growth_bytes_min = 4096, visits_min = 4096;
constexpr std::uint64_t store_bytes_per_credit = 16;
/// A transaction may do the work of this many commands that reach their limit.
constexpr std::uint64_t full_commands_per_transaction = 8;

std::uint64_t visits_per_command(std::uint64_t store_bytes) { return 4'000'000 + store_bytes; }

/// A sorted set can take three times the memory of the set from which it is computed.
std::uint64_t growth_bytes_max(std::uint64_t store_bytes) { return 128 * mebibyte + 3 * store_bytes; }

/// A store that evicts is usually full, and makes room for a large result at its next write.
std::uint64_t memory_ceiling(std::uint64_t memory_limit, eviction policy) {
  if (memory_limit == 0 || memory_limit > command_budget::unlimited / 4) return command_budget::unlimited;
  return memory_limit + 2 * mebibyte + (policy == eviction::none ? memory_limit / 16 : memory_limit);
}

}  // namespace

command_budget::command_budget(std::uint64_t store_bytes, std::uint64_t memory_limit, eviction policy,
                               std::uint64_t walked)
    : store_bytes_{store_bytes},
      store_bytes_max_{std::clamp(memory_ceiling(memory_limit, policy), store_bytes + growth_bytes_min,
                                  store_bytes + growth_bytes_max(store_bytes))},
      total_walked_max_{walked + full_commands_per_transaction * visits_per_command(store_bytes)},
      credits_{std::min<std::size_t>(store_bytes / store_bytes_per_credit, script_credit::count_max)} {}

std::string command_budget::growth_error() const {
  if (room(store_bytes_) < growth_bytes_max(store_bytes_))
    return "OOM command not allowed when used memory would exceed 'maxmemory': process less at once, delete "
           "keys, or raise that limit";
  return "OOM the command would add more than " + std::to_string(room(store_bytes_)) +
         " bytes to the store: process less at once";
}

std::uint64_t command_budget::walked_max(std::uint64_t walked, std::size_t arguments) const {
  if (total_walked_max_ == unlimited) return unlimited;
  return std::max(std::min(total_walked_max_, walked + visits_per_command(store_bytes_)),
                  walked + visits_min + 2 * arguments);
}

std::uint64_t command_budget::buffered_bytes_max() const { return 64 * mebibyte + 2 * store_bytes_; }

std::size_t command_budget::extra_reply_bytes() const { return std::min(2 * store_bytes_, 248 * mebibyte); }

std::size_t command_budget::take_credits(std::size_t wanted) {
  const auto taken = std::min(wanted, credits_);
  credits_ -= taken;
  return taken;
}

}  // namespace bulwark::kv
