// SPDX-License-Identifier: BSD-3-Clause
#include <gtest/gtest.h>

#include "key_clients.hpp"
#include "tier.hpp"

namespace bulwark::consensus::keys::simulation {

// Goal: key hosts keep the guarantees of keyed services, outboxes and locks under all faults. Method: real
// cores and a real table in a seeded simulation, checked against key_model.
namespace {

/// The keys share a few shards, so that one key can delay the move of another.
std::vector<std::string> crowded_keys(std::size_t count) {
  std::vector<std::string> keys;
  for (int number = 0; keys.size() < count; ++number)
    if (auto key = 'k' + std::to_string(number); shard_of(key) % 16 == 0) keys.push_back(key);
  return keys;
}

void disturb_a_host(key_world& world) {
  std::vector<simulated_host*> alive;
  for (auto& host : world.hosts)
    if (host.is_alive()) alive.push_back(&host);
  if (alive.empty()) return;
  auto& host = *alive[world.random.below(alive.size())];
  switch (world.random.below(4)) {
    case 0: return host.crash();
    case 1: return host.leave();
    case 2: return host.freeze(world.up_to(7s));
    default: return host.cut_off(world.up_to(7s));
  }
}

void run_with_faults(key_world& world) {
  const auto keys = crowded_keys(3 + world.random.below(10));
  key_clients clients{world, keys};
  world.is_preemptible = world.chance(30);
  const bool is_new_cluster = world.is_finalized = world.chance(60);
  world.after(world.up_to(40s), [&] { world.is_finalized = true; });
  for (int host = 0; host < 3; ++host) world.add_host();
  world.has_faults = true;
  world.after(world.up_to(20s), [&] { world.token_floor = std::uint64_t{1} << 41; });
  for (int operation = 0; operation < 400; ++operation) {
    clients.start_operation();
    if (operation % 50 == 0) world.model.check_index();
    if (world.chance(2)) disturb_a_host(world);
    world.run_for(world.up_to(world.chance(3) ? 3s : 60ms));
  }
  world.has_faults = false;
  const auto has_work = [&](const std::string& key) {
    const auto record = world.model.record_of(key);
    return !record.alarms.empty() || !record.extensions.empty() ||
           std::ranges::any_of(world.hosts, [&](simulated_host& host) { return host.has_active(key); });
  };
  world.run_for(20s);
  for (int wait = 0; wait < 60 && std::ranges::any_of(keys, has_work); ++wait) world.run_for(5s);
  require(world.open_requests == 0, "every request is answered");
  world.model.check_end();
  require(std::ranges::none_of(keys, has_work), "idle keys are removed");
  require(!is_new_cluster || world.seen["exchanges that read"] == 0, "the table reads no row");
  world.run_for(3min);
  require(world.table.kept.requests.bytes + world.table.kept.receipts.bytes == 0, "request records expire");
  world.model.check_index();
}

TEST(key_simulation, all_guarantees_hold_under_random_faults) {
  std::map<std::string, int> seen;
  const auto seeds = test::sized(40, 2000);
  for (int seed = 1; seed <= seeds; ++seed) {
    key_world world{static_cast<std::uint64_t>(seed)};
    ASSERT_NO_THROW(run_with_faults(world)) << "seed " << seed;
    for (const auto& [event, count] : world.seen) seen[event] += count;
  }
  for (const auto* rare : {"evicted", "left", "stuck", "rerouted", "inquired", "fenced", "revoked",
                           "committed", "committed at once"})
    EXPECT_GT(seen[rare], seeds / 2) << rare;
  for (const auto* common : {"patched", "expired", "local reads", "remote reads", "reads from disk",
                             "aborted", "replayed", "reminded", "transmitted"})
    EXPECT_GT(seen[common], seeds * 5) << common;
  EXPECT_GT(seen["committed"] + seen["committed at once"], seeds * 5);
  EXPECT_GT(seen["answered"], seeds * 200);
}

TEST(key_simulation, each_operation_takes_a_bounded_number_of_log_rounds) {
  key_world world{1};
  world.add_host();
  world.run_for(1s);
  const auto rounds_of = [&](const request_kind& kind, const handler_script& script) {
    world.seen.clear();
    world.send("k", kind, script);
    world.run_for(200ms);
    EXPECT_EQ(world.open_requests, 0);
    return world.seen["rounds"];
  };
  EXPECT_EQ(rounds_of(plain_message{}, {}), 0) << "the key is loaded";
  EXPECT_EQ(rounds_of(plain_message{}, {}), 0);
  EXPECT_EQ(rounds_of(plain_message{}, {"a"}), 1);
  EXPECT_EQ(rounds_of(idempotent_call{"b", 1}, {"b"}), 1);
  EXPECT_EQ(rounds_of(idempotent_call{"b", 1}, {"b"}), 0);
}

}  // namespace

}  // namespace bulwark::consensus::keys::simulation
