// SPDX-License-Identifier: BSD-3-Clause
// Goal: a group that is offered more than its links, disks or processors can take does not make more work for
// itself, and serves again as soon as it has had the time for what it accepted.
// Method: seeded worlds of finite capacity. Batches, writes and speeds are 1/64 of their real sizes, so that
// a burst of 300 kB on 200 kB/s stands for 19 MB on 100 Mbit/s. BULWARK_SEED=N traces one seed.
#include <gtest/gtest.h>

#include <string>

#include "number_from.hpp"
#include "simulated_cluster.hpp"
#include "tier.hpp"

namespace bulwark::test {
namespace {

using namespace std::chrono_literals;
using consensus::outcome;

constexpr std::size_t scaled_batch_bytes = 16u << 10;
constexpr std::size_t large_write_bytes = 1600;
constexpr std::size_t burst_writes = 192;
constexpr std::size_t burst_bytes = burst_writes * large_write_bytes;

world_options limited_world(std::size_t members, const world_capacity& capacity) {
  world_options world;
  world.members = members;
  world.delay_max = 500us;
  world.sync_max = 2ms;
  world.clock_rates.assign(members, 1);
  world.capacity = capacity;
  world.keeps_order = true;
  auto& replica = world.replica;
  for (std::uint32_t id = 1; id <= members; ++id) replica.members.push_back(consensus::node_id{id});
  replica.timeout = 250ms;
  replica.batch_bytes = replica.learn_bytes = scaled_batch_bytes;
  replica.cached_bytes = 4 * scaled_batch_bytes;
  replica.waiting_bytes = 64 * scaled_batch_bytes;
  return world;
}

class overloaded_group {
 public:
  overloaded_group(std::uint64_t seed, const world_options& world)
      : cluster{seed, number_from("BULWARK_SEED", 0) != 0, world} {
    cluster.run_until([this] { return cluster.is_led(); }, 5s);
    EXPECT_TRUE(serves_within(2s));
    const auto idle_from = cluster.bytes_sent();
    cluster.run(1s);
    idle_bytes_per_second_ = cluster.bytes_sent() - idle_from;
    began_ = cluster.now();
    sent_before_ = cluster.bytes_sent();
    leader_changes_before_ = cluster.seen().of(happening::leader_change);
  }
  ~overloaded_group() { EXPECT_FALSE(cluster.found().any()) << cluster.found().first(); }

  void write(std::size_t node, std::size_t bytes) {
    const auto payload = 'k' + std::to_string(++writes_) + ' ' + std::string(bytes, 'x');
    cluster.request(node, consensus::request_kind::write, payload,
                    [this](const consensus::answer& answer) { ++outcomes[answer.result]; });
  }

  void burst() {
    for (std::size_t number = 0; number < burst_writes; ++number)
      write(number % cluster.size(), large_write_bytes);
  }

  /// Returns whether, by then, a small write on each node succeeds within half a second and all nodes agree.
  [[nodiscard]] bool serves_within(duration limit) {
    for (const auto end = cluster.now() + limit; cluster.now() < end;) {
      const auto served = std::make_shared<std::size_t>(0);
      for (std::size_t node = 0; node < cluster.size(); ++node)
        cluster.request(
            node, consensus::request_kind::write, "small " + std::to_string(++writes_),
            [served](const consensus::answer& answer) { *served += answer.result == outcome::done; });
      cluster.run(500ms);
      if (*served == cluster.size() && cluster.divergence().empty()) return true;
    }
    return false;
  }

  /// Leaves out the heartbeats.
  [[nodiscard]] std::uint64_t bytes_sent() const {
    const auto heartbeats =
        idle_bytes_per_second_ * static_cast<std::uint64_t>((cluster.now() - began_) / 1s);
    return cluster.bytes_sent() - std::min(cluster.bytes_sent(), sent_before_ + heartbeats);
  }
  /// Each write reaches all followers, and most writes first travel to the leader.
  [[nodiscard]] std::uint64_t minimum_traffic(std::uint64_t bytes) const {
    return bytes * (cluster.size() - 1) * (cluster.size() + 1) / cluster.size();
  }
  [[nodiscard]] std::uint64_t leader_changes() {
    return cluster.seen().of(happening::leader_change) - leader_changes_before_;
  }

  simulated_cluster cluster;
  std::map<outcome, std::size_t> outcomes;

 private:
  std::uint64_t writes_ = 0;
  instant began_{};
  std::uint64_t idle_bytes_per_second_ = 0, sent_before_ = 0, leader_changes_before_ = 0;
};

void for_each_seed(const std::function<void(std::uint64_t, random_stream&)>& scenario) {
  const auto only = number_from("BULWARK_SEED", 0);
  const auto last = only != 0 ? only : number_from("BULWARK_SEEDS", sized(30, 500));
  for (std::uint64_t seed = std::max<std::uint64_t>(only, 1); seed <= last && !testing::Test::HasFailure();
       ++seed) {
    SCOPED_TRACE("BULWARK_SEED=" + std::to_string(seed));
    random_stream dice{random_stream::at(seed)};
    scenario(seed, dice);
  }
}

TEST(overload, a_burst_on_slow_links_is_sent_once_and_causes_no_election) {
  for_each_seed([](std::uint64_t seed, random_stream& dice) {
    const auto bytes_per_second = std::uint64_t{25'000} << dice.below(4);
    overloaded_group group{seed, limited_world(3 + 2 * dice.below(2), {.link = {bytes_per_second}})};
    group.burst();
    EXPECT_TRUE(group.serves_within(1s * burst_bytes / bytes_per_second + 10s));
    EXPECT_LE(group.bytes_sent(), group.minimum_traffic(burst_bytes) * 3 / 2);
    EXPECT_LE(group.cluster.bytes_logged(), group.cluster.size() * burst_bytes * 5 / 4);
    EXPECT_EQ(group.leader_changes(), 0U);
  });
}

TEST(overload, a_burst_on_slow_disks_is_sent_once) {
  for_each_seed([](std::uint64_t seed, random_stream& dice) {
    const auto bytes_per_second = std::uint64_t{50'000} << dice.below(3);
    overloaded_group group{seed, limited_world(3, {.disk = {bytes_per_second, 10ms}})};
    group.burst();
    EXPECT_TRUE(group.serves_within(1s * burst_bytes / bytes_per_second + 10s));
    EXPECT_LE(group.bytes_sent(), group.minimum_traffic(burst_bytes) * 3 / 2);
    EXPECT_EQ(group.leader_changes(), 0U);
  });
}

TEST(overload, a_write_that_takes_seconds_to_transmit_is_sent_once) {
  for_each_seed([](std::uint64_t seed, random_stream& dice) {
    overloaded_group group{seed, limited_world(3, {.link = {200'000}})};
    group.write(dice.below(3), burst_bytes);
    EXPECT_TRUE(group.serves_within(13s));
    EXPECT_EQ(group.outcomes[outcome::done], 1U);
    EXPECT_LE(group.bytes_sent(), burst_bytes * 13 / 4);
    EXPECT_EQ(group.leader_changes(), 0U);
  });
}

TEST(overload, a_node_that_catches_up_over_slow_links_gets_the_log_or_snapshot_once) {
  for_each_seed([](std::uint64_t seed, random_stream& dice) {
    auto world = limited_world(3, {});
    world.replica.snapshot_entries = dice.below(2) == 0 ? 0 : 20;
    overloaded_group group{seed, world};
    auto& cluster = group.cluster;
    const auto late = (cluster.leader().value_or(0) + 1) % 3;
    cluster.crash(late, true);
    for (std::size_t number = 0; number < burst_writes; ++number) {
      group.write((late + 1) % 3, large_write_bytes);
      cluster.run(100ms);
    }
    for (std::size_t peer = 0; peer < 3; ++peer) cluster.slow_link(late, peer, 25'000, 1h);
    const auto sent_before = cluster.bytes_sent();
    cluster.restart(late);
    EXPECT_TRUE(group.serves_within(1s * burst_bytes / 25'000 + 10s));
    EXPECT_LE(cluster.bytes_sent() - sent_before, 2 * burst_bytes);
  });
}

TEST(overload, a_new_leader_takes_over_in_the_middle_of_a_burst) {
  for_each_seed([](std::uint64_t seed, random_stream& dice) {
    overloaded_group group{seed, limited_world(3 + 2 * dice.below(2), {.link = {40'000}})};
    group.burst();
    group.cluster.run(group.cluster.draw(3s));
    const auto leader = group.cluster.leader().value_or(0);
    group.cluster.crash(leader, true);
    group.cluster.run(1s);
    group.cluster.restart(leader);
    EXPECT_TRUE(group.serves_within(1s * burst_bytes / 40'000 + 10s));
    EXPECT_LE(group.bytes_sent(), 3 * group.minimum_traffic(burst_bytes));
  });
}

void slow_down_one_part(simulated_cluster& cluster, random_stream& dice, duration length) {
  const auto node = dice.below(cluster.size());
  const auto peer = (node + 1 + dice.below(cluster.size() - 1)) % cluster.size();
  switch (dice.below(6)) {
    case 0: return cluster.slow_link(node, peer, std::uint64_t{4000} << dice.below(4), length);
    case 1: return cluster.reset_link(node, peer, length);
    case 2: return cluster.slow_disk(node, 200ms + cluster.draw(2s), length);
    case 3: return cluster.stall_storage(node, length);
    case 4: return cluster.slow_node(node, 2ms + cluster.draw(20ms), length);
    default: return cluster.flap_node(node, length / 8, 4);
  }
}

TEST(overload, after_any_slowdown_under_load_the_group_serves_within_ten_seconds) {
  for_each_seed([](std::uint64_t seed, random_stream& dice) {
    overloaded_group group{seed, limited_world(3 + 2 * dice.below(2), {.link = {200'000}})};
    auto& cluster = group.cluster;
    for (auto faults = 1 + dice.below(2); faults > 0; --faults) slow_down_one_part(cluster, dice, 8s);
    for (std::size_t number = 0; number < 2 * burst_writes; ++number) {
      group.write(dice.below(cluster.size()), large_write_bytes);
      cluster.run(20ms);
    }
    cluster.heal();
    EXPECT_TRUE(group.serves_within(1s * 2 * burst_bytes / 200'000 + 10s));
    EXPECT_LE(group.bytes_sent(), 3 * group.minimum_traffic(2 * burst_bytes));
    EXPECT_LE(cluster.bytes_logged(), 2 * cluster.size() * 2 * burst_bytes);
  });
}

}  // namespace
}  // namespace bulwark::test
