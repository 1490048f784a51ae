// SPDX-License-Identifier: BSD-3-Clause
// Goal: a node number is assigned once, a token is used no more often than it allows, the number of voters is
// odd, and each node ends up fully joined or removed, whichever node is lost at any step.
// Method: the node registry and its controller run in random worlds. A fake log loses and repeats commands
// and their responses. tests/simulation/growing uses the real log.
#include <gmock/gmock.h>

#include <algorithm>
#include <set>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/supervision/core/registry_controller.hpp"
#include "tier.hpp"

namespace bulwark::enrolment {
namespace {

using namespace std::chrono_literals;
using order = command::kind;
using health = registry_controller::health;

class growing_world {
 public:
  explicit growing_world(std::uint64_t seed) : random_{seed} {
    log_.found({.voters = 5, .nodes = {{1, {{1, "first"}, "k0"}}}});
    machines_.push_back({.key = "k0", .number = 1, .copy = log_});
  }

  void run() {
    for (int step = 0; step < 1200 && !testing::Test::HasFailure(); ++step) {
      is_calm_ = step >= 600;
      if (!is_calm_) disturb();
      for (auto& host : machines_) act(host);
      lead();
      now_ += 100ms;
    }
    expect_in_or_out();
  }

  [[nodiscard]] std::uint32_t retired() const {
    return log_.highest - static_cast<std::uint32_t>(log_.nodes.size());
  }

 private:
  struct machine {
    std::string key;
    std::uint32_t number = 0;  ///< Zero until the machine has learned its node number.
    node_registry copy{};
    bool runs = true;
    bool is_gone = false;  ///< The machine will never come back.
  };

  bool sometimes(std::uint64_t one_in) { return !is_calm_ && random_.below(one_in) == 0; }
  machine& any_machine() { return machines_[random_.below(machines_.size())]; }
  static bool has(const std::vector<std::uint32_t>& nodes, std::uint32_t node) {
    return std::ranges::count(nodes, node) > 0;
  }

  std::optional<verdict> submit(const command& request) {
    if (sometimes(5)) return std::nullopt;
    auto result = log_.apply(request);
    if (sometimes(5)) result = log_.apply(request);
    return sometimes(5) ? std::nullopt : std::optional{result};
  }

  void disturb() {
    if (sometimes(40)) {
      const auto key = "k" + std::to_string(machines_.size());
      submit({.what = order::invite, .token = key, .terms = {.ends_ms = 1}});
      machines_.push_back({key});
    }
    if (auto& host = any_machine(); sometimes(8)) host.runs = !host.runs && !host.is_gone;
    if (auto& host = any_machine(); host.number == 0 && sometimes(4)) {
      host.runs = false;
      host.is_gone = true;
    }
    if (auto& host = any_machine(); host.copy.nodes.contains(host.number) && sometimes(30)) {
      auto& location = host.copy.nodes.at(host.number).at;
      location = {location.version + 1, std::to_string(random_()), location.zone};
    }
    if (sometimes(60))
      submit({.what = order::leave, .number = any_machine().number, .is_forced = sometimes(4)});
    if (sometimes(300))
      submit({.what = order::set_voters, .number = 1 + 2 * static_cast<std::uint32_t>(random_.below(3))});
    if (sometimes(30)) elect(group_.voters[random_.below(group_.voters.size())]);
  }

  void elect(std::uint32_t node) {
    leader_ = node;
    controller_.rest();
  }

  void act(machine& host) {
    if (is_calm_) host.runs = !host.is_gone;
    if (!host.runs) return;
    if (host.number == 0) {
      const auto result = submit({.what = order::admit,
                                  .token = host.key,
                                  .key = host.key,
                                  .at = {0, host.key, std::to_string(random_.below(3))}});
      if (!result || result->why != refusal::none) return;
      EXPECT_TRUE(assigned_numbers_.insert(result->node).second) << "a number was given twice";
      host.number = result->node;
      host.copy = log_;
      host.copy.nodes.at(host.number).at.version = 1;
    }
    host.copy.take_in(sometimes(2) ? any_machine().copy : log_);
    if (!host.copy.nodes.contains(host.number) || host.copy.nodes.at(host.number).is == standing::released) {
      EXPECT_FALSE(has(group_.voters, host.number)) << "it stops, and has a vote";
      host.runs = false;
      host.is_gone = true;
    } else {
      submit({.what = order::announce, .number = host.number, .at = host.copy.nodes.at(host.number).at});
    }
  }

  void lead() {
    group_.nodes.clear();
    for (const auto& host : machines_)
      if (host.runs && host.number != 0) group_.nodes[host.number] = health::up;
    const auto step = controller_.next(log_, group_, leader_, now_);
    if (!step || sometimes(4)) return;
    switch (step->what) {
      case controller_step::kind::take_in: return group_.learners.push_back(step->node);
      case controller_step::kind::take_out: std::erase(group_.learners, step->node); return;
      case controller_step::kind::tell: submit(step->told); return;
      case controller_step::kind::hand_over: return elect(step->node);
      case controller_step::kind::assign: return assign(step->voters);
    }
  }

  void assign(const std::vector<std::uint32_t>& voters) {
    EXPECT_TRUE(has(voters, leader_));
    EXPECT_TRUE(voters.size() % 2 == 1 || log_.nodes.at(leader_).is == standing::leaving);
    const bool somebody_leaves = std::ranges::any_of(
        group_.voters, [this](auto voter) { return log_.nodes.at(voter).is != standing::in; });
    EXPECT_TRUE(voters.size() >= std::min<std::size_t>(group_.voters.size(), log_.voters) || somebody_leaves)
        << "a failure has lowered their number";
    for (const auto voter : voters)
      EXPECT_TRUE(has(group_.voters, voter) ||
                  (std::erase(group_.learners, voter) == 1 && group_.nodes.contains(voter)));
    for (const auto voter : std::exchange(group_.voters, voters))
      if (!has(voters, voter)) group_.learners.push_back(voter);
  }

  void expect_in_or_out() const {
    std::set<std::string> zones, voting_zones;
    for (const auto& [number, entry] : log_.nodes) {
      const auto host = std::ranges::find(machines_, number, &machine::number);
      ASSERT_TRUE(entry.is == standing::in && host != machines_.end() && host->runs) << "n" << number;
      EXPECT_EQ(host->copy, log_);
      EXPECT_NE(has(group_.voters, number), has(group_.learners, number));
      zones.insert(entry.at.zone);
      if (has(group_.voters, number)) voting_zones.insert(entry.at.zone);
    }
    EXPECT_EQ(group_.voters.size() + group_.learners.size(), log_.nodes.size());
    EXPECT_EQ(group_.voters.size(), std::min<std::size_t>(log_.voters, (log_.nodes.size() - 1) | 1));
    EXPECT_EQ(voting_zones.size(), std::min(zones.size(), group_.voters.size()));
    for (const auto& host : machines_)
      EXPECT_TRUE(!host.runs || host.number == 0 || log_.nodes.contains(host.number));
  }

  random_stream random_;
  node_registry log_;
  voter_keeper::situation group_{{}, {1}, {}};
  registry_controller controller_{1s};
  std::uint32_t leader_ = 1;
  std::vector<machine> machines_;
  std::set<std::uint32_t> assigned_numbers_{1};
  instant now_{};
  bool is_calm_ = false;
};

TEST(node_registry, in_random_worlds_each_node_is_in_or_out_in_the_end) {
  const auto seeds = test::sized(15u, 100u);
  std::uint32_t retired = 0;
  for (std::uint64_t seed = 1; seed <= seeds && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    growing_world world{seed};
    world.run();
    retired += world.retired();
  }
  EXPECT_GT(retired, 2 * seeds);
}

TEST(node_registry, a_token_ends_by_its_time_and_its_uses_and_a_key_keeps_its_number) {
  node_registry registry;
  EXPECT_EQ(registry.apply({.what = order::invite}).why, refusal::not_founded);
  registry.found({.nodes = {{4, {{1, "a"}}}}});
  registry.apply({.what = order::invite, .token = "t", .terms = {.ends_ms = 10, .uses = 2}});
  const auto admit = [&](const std::string& key, const std::string& address, std::int64_t now_ms = 0) {
    return registry.apply(
        {.what = order::admit, .token = "t", .key = key, .at = {0, address}, .now_ms = now_ms});
  };
  EXPECT_EQ(admit("k", "b", 10).why, refusal::no_such_token);
  EXPECT_EQ(admit("k", "").why, refusal::no_such_token) << "it is not for a person";
  EXPECT_EQ(admit("k", "a").why, refusal::address_taken);
  EXPECT_EQ(admit("k", "b").node, 5u);
  EXPECT_EQ(admit("l", "c").node, 6u);
  EXPECT_EQ(admit("m", "d").why, refusal::no_such_token);
  EXPECT_EQ(admit("k", "b", 99).node, 5u);
  EXPECT_EQ(registry.apply({.what = order::leave, .number = 4, .is_forced = true}).why, refusal::last_node);
}

}  // namespace
}  // namespace bulwark::enrolment
