// SPDX-License-Identifier: BSD-3-Clause
// Goal: the key table answers as its reference model does, and its shards end up evenly spread.
// Method: seeded histories with repeated, stale and reordered exchanges, expiring leases, saves by hosts that
// do not own the key, a full table and restores.
#include <gmock/gmock.h>

#include <array>
#include <set>

#include "bulwark/consensus/core/key_table.hpp"
#include "simulated_holders.hpp"
#include "tier.hpp"

namespace bulwark::consensus::keys {
namespace {

/// The reference model of key_table. It has no index.
struct table_model {
  [[nodiscard]] std::vector<std::uint32_t> shards_of(std::uint64_t host) const {
    std::vector<std::uint32_t> shards;
    for (std::uint32_t shard = 0; shard < shard_count; ++shard)
      if (owners[shard].host == host) shards.push_back(shard);
    return shards;
  }

  /// Returns the hosts that accept shards, the least loaded first.
  [[nodiscard]] std::vector<holder> candidates() const {
    auto hosts = leases.holders;
    std::erase_if(hosts, [&](const holder& host) { return draining.contains(host.id); });
    std::ranges::stable_sort(hosts, {}, [&](const holder& host) { return shards_of(host.id).size(); });
    return hosts;
  }

  [[nodiscard]] std::vector<std::uint32_t> surplus_of(std::uint64_t host) const {
    const auto hosts = candidates();
    if (hosts.empty()) return {};
    auto shards = shards_of(host);
    if (draining.contains(host)) return shards;
    if (shards.size() >= shards_of(hosts.front().id).size() + 2 && shards.size() > shard_count / hosts.size())
      return {shards.front()};
    return {};
  }

  [[nodiscard]] std::size_t bytes() const {
    std::size_t sum = 0;
    for (const auto& [key, value] : values) {
      sum += 160 + key.size() + value.state.size();
      for (const auto& reminder : value.alarms) sum += 64 + reminder.name.size();
      for (const auto& reply : value.answers) sum += 96 + reply.request.size() + reply.answer.size();
    }
    return sum;
  }

  void release(const std::vector<std::uint32_t>& shards, std::uint64_t host) {
    for (const auto shard : shards) {
      if (shard >= shard_count || owners[shard].host != host) continue;
      owners[shard] = {};
      ++version;
    }
  }

  void execute(const exchange& command) {
    for (const auto& [key, value] : command.saves)
      if (owners[shard_of(key)].host == command.host.id) values[key] = value;
    std::erase_if(values, [](const auto& entry) { return entry.second == kept_key{}; });
    release(command.given_up, command.host.id);
    if (command.drains) draining.insert(command.host.id);
    auto leaving = command.silent;
    if (command.leaves) leaving.push_back(command.host);
    for (const auto& host : leaving) {
      if (!leases.evict(host)) continue;
      draining.erase(host.id);
      release(shards_of(host.id), host.id);
    }
    for (const auto shard : shards_of(0))
      if (const auto hosts = candidates(); !hosts.empty())
        owners[shard] = {hosts.front().id, hosts.front().node, ++version};
  }

  std::map<std::string, kept_key> values;
  std::array<grant, shard_count> owners{};
  simulated::lease_model leases;
  std::set<std::uint64_t> draining;
  std::uint64_t version = 1;
};

class table_simulation {
 public:
  explicit table_simulation(std::uint64_t seed) : random_{seed} {}

  void step() {
    ++now_ms_;
    const auto choice = below(20);
    if (choice < 15 || sent_.empty()) {
      sent_.push_back(any_exchange());
      if (deliver(sent_.back()).is_dismissed) hosts_.restart(sent_.back().host.id);
    } else if (choice < 19) {
      deliver(simulated::pick_recent(sent_, random_));
    } else {
      key_table restored{bytes_max};
      restored.kept = table_.kept;
      table_ = restored;
    }
  }

  /// Without further faults, hosts that give up what they are asked to must reach an even spread.
  void settle() {
    for (std::uint32_t round = 0; round < shard_count; ++round)
      for (auto host : std::vector{model_.leases.holders}) {
        ++host.turn;
        deliver({.host = host, .given_up = model_.surplus_of(host.id)});
      }
    const auto hosts = model_.candidates();
    for (const auto& host : hosts)
      EXPECT_LE(model_.shards_of(host.id).size() - shard_count / hosts.size(), 1u);
  }

  std::set<std::string> seen;

 private:
  static constexpr std::size_t bytes_max = 3500;

  std::uint32_t below(std::uint64_t bound) { return static_cast<std::uint32_t>(random_.below(bound)); }
  std::string any_key() { return "k" + std::to_string(below(20)); }

  exchange any_exchange() {
    exchange command{hosts_.next_sender(), now_ms_, model_.version - below(2)};
    for (auto count = below(4); count > 0; --count) {
      kept_key value;
      if (below(2) == 0) value.state = {"s", std::to_string(now_ms_)};
      if (below(2) == 0) value.alarms = {{"first", now_ms_ + below(9)}, {"second", now_ms_ + 9}};
      if (below(4) == 0) value.answers = {{"request", {"s", "reply"}}};
      command.saves.push_back({any_key(), value});
      command.loads.push_back(any_key());
    }
    command.given_up = model_.surplus_of(command.host.id);
    if (below(4) == 0) command.given_up = {below(shard_count), shard_count};
    command.silent = hosts_.suspects(model_.leases);
    command.drains = below(50) == 0;
    command.leaves = below(50) == 0;
    return command;
  }

  view deliver(const exchange& command) {
    const auto verdict = model_.leases.admit(command.host);
    if (verdict == exchange_is::fresh) model_.execute(command);
    if (verdict == exchange_is::repeated) seen.insert("repeated");
    auto reply = table_.apply(command);
    EXPECT_EQ(reply.is_dismissed, verdict == exchange_is::outdated);
    if (!reply.is_dismissed) compare_reply(command, reply);
    compare_state();
    return reply;
  }

  void compare_reply(const exchange& command, const view& reply) {
    EXPECT_EQ(reply.version, model_.version);
    ASSERT_EQ(reply.grants.size(), command.known_version == model_.version ? 0 : shard_count);
    for (std::size_t shard = 0; shard < reply.grants.size(); ++shard) {
      const auto &actual = reply.grants[shard], &expected = model_.owners[shard];
      ASSERT_EQ(std::tie(actual.host, actual.node, actual.token),
                std::tie(expected.host, expected.node, expected.token));
    }
    std::vector<kept_key> loaded(command.loads.size());
    for (std::size_t index = 0; index < loaded.size(); ++index)
      if (model_.values.contains(command.loads[index])) loaded[index] = model_.values[command.loads[index]];
    EXPECT_EQ(reply.loaded, loaded);
    std::multiset<std::string> due;
    for (const auto& [key, value] : model_.values) {
      const bool is_due = !value.alarms.empty() && value.alarms.front().due_ms <= command.now_ms;
      if (is_due && model_.owners[shard_of(key)].host == command.host.id) due.insert(key);
    }
    EXPECT_EQ(std::multiset<std::string>(reply.due.begin(), reply.due.end()), due);
    EXPECT_EQ(reply.to_give_up, model_.surplus_of(command.host.id));
    EXPECT_EQ(reply.hosts, model_.leases.holders);
    EXPECT_EQ(reply.is_full, model_.bytes() >= bytes_max);
    if (reply.is_full) seen.insert("full");
    if (!due.empty()) seen.insert("due");
    if (reply.to_give_up.size() > 1) seen.insert("draining");
  }

  void compare_state() {
    std::map<std::uint32_t, std::pair<std::uint32_t, std::uint64_t>> expected,
        actual;  // shards and keys by node
    for (const auto& owner : model_.owners) ++expected[owner.node].first;
    for (const auto& [key, value] : model_.values) ++expected[model_.owners[shard_of(key)].node].second;
    const auto counted = table_.answer(count{});
    for (const auto& share : counted.hosts) actual[share.node] = {share.shards, share.keys};
    EXPECT_EQ(actual, expected);
    EXPECT_EQ(counted.bytes, model_.bytes());
    EXPECT_EQ(table_.kept.draining, model_.draining);
  }

  random_stream random_;
  table_model model_;
  key_table table_{bytes_max};
  simulated::random_holders hosts_{random_};
  std::vector<exchange> sent_;
  std::int64_t now_ms_ = 0;
};

TEST(key_table_simulation, agrees_with_its_reference_model) {
  std::set<std::string> seen;
  for (int seed = 1; seed <= bulwark::test::sized(8, 500); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    table_simulation simulation(seed);
    for (int step = 0; step < 300; ++step) {
      simulation.step();
      ASSERT_FALSE(HasFailure()) << "step " << step;
    }
    simulation.settle();
    seen.merge(simulation.seen);
  }
  EXPECT_THAT(seen, testing::ElementsAre("draining", "due", "full", "repeated"));
}

TEST(key_table_limits, replies_are_bounded_and_the_table_is_full_exactly_at_its_limit) {
  key_table table{161 + kept_bytes_max};
  table.apply({.host = {1, 1, 1}});
  const auto reply = table.apply({.host = {1, 1, 2},
                                  .saves = {{"k", {{{}, std::string(kept_bytes_max, 'v')}}}},
                                  .loads = std::vector<std::string>(9, "k")});
  EXPECT_TRUE(reply.is_full);
  EXPECT_EQ(reply.loaded.size(), 8u);

  exchange many{.host = {1, 1, 3}, .now_ms = 1};
  for (int key = 0; key < 1100; ++key) many.saves.push_back({std::to_string(key), {{}, {{"wake", 1}}}});
  EXPECT_EQ(table.apply(many).due.size(), 1024u);
}

TEST(silence_watch, evicts_after_exactly_the_silence_and_counts_a_gap_as_one_second) {
  const auto is_evicted_after = [](const std::vector<int>& gaps_ms) {
    silence_watch watch;
    instant now{std::chrono::hours{1}};
    watch.saw({{1, 1, 1}}, now);
    for (const auto gap : gaps_ms) watch.saw({{1, 1, 1}}, now += std::chrono::milliseconds{gap});
    return !watch.silent().empty();
  };
  EXPECT_TRUE(is_evicted_after({1000, 1000, 3000, 500}));
  EXPECT_FALSE(is_evicted_after({1000, 1000, 3000, 499}));
  EXPECT_FALSE(is_evicted_after({1000, 1000, 3001, 1000})) << "a gap longer than a lease restarts the count";
}

}  // namespace
}  // namespace bulwark::consensus::keys
