// SPDX-License-Identifier: BSD-3-Clause
#include "eviction.hpp"

#include <algorithm>
#include <vector>

namespace bulwark::kv {

namespace {

/// Frees more than the largest command needs.
constexpr std::size_t evictions_max = 1u << 16;
constexpr int samples = 5;

/// They cost a script as many steps as going through one key.
constexpr std::size_t bytes_like_a_key = 40;
constexpr std::size_t few_bytes_made = 4096;

const record* any_that_ends(execution& run) {
  const auto& keys = run.state.keys;
  if (keys.ending() == 0) return nullptr;
  const auto first = keys.next_to_end()->deadline();
  const auto span = static_cast<std::uint64_t>(keys.last_to_end()->deadline() - first) + 1;
  return keys.next_to_end(first + static_cast<std::int64_t>(run.dice() % span));
}

const record* any_at_all(execution& run) {
  std::vector<const record*> found;
  run.state.keys.scan(run.dice() % keyspace::cursor_end, 1, found);
  if (found.empty()) run.state.keys.scan(0, 1, found);
  return found.empty() ? nullptr : found.front();
}

/// Reads leave no trace in the log: of a few, the one that was written longest ago.
const record* oldest_of(execution& run, const record* (*any)(execution&)) {
  const auto* oldest = any(run);
  for (int left = samples - 1; oldest && left > 0; --left)
    if (const auto* other = any(run); other->revision() < oldest->revision()) oldest = other;
  return oldest;
}

const record* victim(execution& run) {
  switch (run.state.settings->policy) {
    case eviction::any_lru:
    case eviction::any_lfu: return oldest_of(run, any_at_all);
    case eviction::any_random: return any_at_all(run);
    case eviction::ending_lru:
    case eviction::ending_lfu: return oldest_of(run, any_that_ends);
    case eviction::ending_random: return any_that_ends(run);
    case eviction::ending_first: return run.state.keys.next_to_end();
    case eviction::none: break;
  }
  return nullptr;
}

}  // namespace

void erase_ended(execution& run, std::size_t most) {
  for (; most > 0; --most, ++run.expired) {
    const auto* first = run.keys().next_to_end();
    if (!first || !first->has_ended(run.now)) return;
    run.keys().erase(first->key());
  }
}

void make_room(execution& run, std::uint64_t bytes) {
  bytes += keyspace::overhead_bytes;
  if (bytes > run.memory_bound()) return;
  for (auto left = evictions_max; left > 0 && !run.has_room_for(bytes); --left) {
    const auto before = run.expired;
    erase_ended(run, 1);
    if (run.expired != before) continue;
    const auto* one = victim(run);
    if (!one) return;
    run.keys().erase(one->key());
    ++run.evicted;
  }
}

void count_bytes_made(execution& run, std::size_t bytes) { run.walked += bytes / bytes_like_a_key; }

bool admits_bytes_made(execution& run, std::size_t bytes) {
  if (bytes > few_bytes_made && !run.has_room_for(0)) return false;
  count_bytes_made(run, bytes);
  return true;
}

}  // namespace bulwark::kv
