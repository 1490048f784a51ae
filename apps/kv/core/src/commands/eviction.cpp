// SPDX-License-Identifier: BSD-3-Clause
#include "eviction.hpp"

#include <algorithm>
#include <vector>

namespace bulwark::kv {

namespace {

/// This many evictions free more memory than the largest command needs.
constexpr std::size_t evictions_max = 1u << 16;
constexpr int samples = 5;

/// Writing this many bytes costs a script as many steps as traversing one key.
constexpr std::size_t bytes_per_key_cost = 40;
constexpr std::size_t small_growth_bytes = 4096;

const record* sample_expiring_key(execution& run) {
  const auto& keys = run.selected();
  if (keys.ending() == 0) return nullptr;
  const auto first = keys.next_to_end()->deadline();
  const auto span = static_cast<std::uint64_t>(keys.last_to_end()->deadline() - first) + 1;
  return keys.next_to_end(first + static_cast<std::int64_t>(run.dice() % span));
}

const record* sample_any_key(execution& run) {
  std::vector<const record*> found;
  run.selected().scan(run.dice() % keyspace::cursor_end, 1, found);
  if (found.empty()) run.selected().scan(0, 1, found);
  return found.empty() ? nullptr : found.front();
}

/// Returns the least recently written key of a small sample. Reads are not logged, so they cannot count.
const record* oldest_of(execution& run, const record* (*sample)(execution&)) {
  const auto* oldest = sample(run);
  for (int left = samples - 1; oldest && left > 0; --left)
    if (const auto* other = sample(run); other->revision() < oldest->revision()) oldest = other;
  return oldest;
}

/// Returns the database whose next key expires first.
std::uint8_t next_to_expire(const store_state& state) {
  std::uint8_t chosen = 0;
  for (const auto& [database, keys] : state.other_databases) {
    const auto* earliest = state.database(chosen).next_to_end();
    const auto* first = keys.next_to_end();
    if (first && (!earliest || first->deadline() < earliest->deadline())) chosen = database;
  }
  return chosen;
}

/// Chooses each database in proportion to its keys that the policy may evict.
std::uint8_t database_to_evict_from(execution& run) {
  const auto policy = run.state.settings->policy;
  if (run.state.other_databases.empty() || policy == eviction::ending_first) return next_to_expire(run.state);
  std::uint8_t chosen = 0;
  std::size_t total = 0;
  run.state.for_each_database([&](std::uint8_t database, const keyspace& keys) {
    const auto candidates = policy >= eviction::ending_lru ? keys.ending() : keys.size();
    total += candidates;
    if (candidates > 0 && run.dice() % total < candidates) chosen = database;
  });
  return chosen;
}

const record* victim(execution& run) {
  switch (run.state.settings->policy) {
    case eviction::any_lru:
    case eviction::any_lfu: return oldest_of(run, sample_any_key);
    case eviction::any_random: return sample_any_key(run);
    case eviction::ending_lru:
    case eviction::ending_lfu: return oldest_of(run, sample_expiring_key);
    case eviction::ending_random: return sample_expiring_key(run);
    case eviction::ending_first: return run.selected().next_to_end();
    case eviction::none: break;
  }
  return nullptr;
}

}  // namespace

void erase_expired(execution& run, std::size_t limit) {
  for (; limit > 0; --limit, ++run.expired) {
    const database_scope scope{run, next_to_expire(run.state)};
    const auto* first = run.selected().next_to_end();
    if (!first || !first->has_ended(run.now)) return;
    run.notify('x', "expired", first->key());
    run.keys().erase(first->key());
  }
}

void make_room(execution& run, std::uint64_t bytes) {
  // In a typed store, even a limit that leaves no room for any key causes evictions.
  if (bytes > 0 || !run.state.settings->is_typed) bytes += keyspace::overhead_bytes;
  if (bytes > run.memory_bound()) return;
  for (auto left = evictions_max; left > 0 && !run.has_room_for(bytes); --left) {
    const auto before = run.expired;
    erase_expired(run, 1);
    if (run.expired != before) continue;
    const database_scope scope{run, database_to_evict_from(run)};
    const auto* evicted = victim(run);
    if (!evicted) return;
    run.notify('e', "evicted", evicted->key());
    run.keys().erase(evicted->key());
    ++run.evicted;
  }
}

void make_room_for(execution& run, const command_spec& spec, arguments_view arguments) {
  if (spec.may_need_room()) return make_room(run, bytes_in(arguments));
  // A full store admits commands such as XREADGROUP, so that consumers can empty it. They add data too.
  if (run.header.is_bounded && spec.kind == command_kind::write && spec.has(trait::on_collections))
    make_room(run, 0);
}

void charge_generated_bytes(execution& run, std::size_t bytes) { run.traverse(bytes / bytes_per_key_cost); }

bool admits_generated_bytes(execution& run, std::size_t bytes, std::size_t replaced_bytes) {
  if (bytes > small_growth_bytes && !run.has_room_for(0)) {
    run.has_met_limit = true;
    return false;
  }
  run.require_memory(bytes, replaced_bytes);
  charge_generated_bytes(run, bytes);
  return true;
}

}  // namespace bulwark::kv
