// SPDX-License-Identifier: BSD-3-Clause
// Goal: a number is given once, a token is used as often as it says, an odd number votes, and whoever is lost
// at whichever step, each node is in or out in the end. Method: the register and its keeper in random worlds.
// The log is a stand-in that loses and repeats commands and their answers; tests/simulation/growing has the
// real one.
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
  explicit growing_world(std::uint64_t seed) : dice_{seed} {
    log_.found({.voters = 5, .nodes = {{1, {{1, "first"}, "k0"}}}});
    machines_.push_back({.key = "k0", .number = 1, .copy = log_});
  }

  void run() {
    for (int step = 0; step < 1200 && !testing::Test::HasFailure(); ++step) {
      is_calm_ = step >= 600;
      if (!is_calm_) disturb();
      for (auto& one : machines_) act(one);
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
    std::uint32_t number = 0;  ///< 0: it has not heard of one
    node_registry copy{};
    bool runs = true;
    bool is_gone = false;  ///< for good
  };

  bool sometimes(std::uint64_t one_in) { return !is_calm_ && dice_.below(one_in) == 0; }
  machine& any_machine() { return machines_[dice_.below(machines_.size())]; }
  static bool has(const std::vector<std::uint32_t>& all, std::uint32_t node) {
    return std::ranges::count(all, node) > 0;
  }

  std::optional<verdict> tell(const command& what) {
    if (sometimes(5)) return std::nullopt;
    auto made = log_.apply(what);
    if (sometimes(5)) made = log_.apply(what);
    return sometimes(5) ? std::nullopt : std::optional{made};
  }

  void disturb() {
    if (sometimes(40)) {
      const auto key = "k" + std::to_string(machines_.size());
      tell({.what = order::invite, .token = key, .terms = {.ends_ms = 1}});
      machines_.push_back({key});
    }
    if (auto& one = any_machine(); sometimes(8)) one.runs = !one.runs && !one.is_gone;
    if (auto& one = any_machine(); one.number == 0 && sometimes(4)) one.runs = false, one.is_gone = true;
    if (auto& one = any_machine(); one.copy.nodes.contains(one.number) && sometimes(30)) {
      auto& at = one.copy.nodes.at(one.number).at;
      at = {at.version + 1, std::to_string(dice_()), at.zone};
    }
    if (sometimes(60))
      tell({.what = order::leave, .number = any_machine().number, .is_forced = sometimes(4)});
    if (sometimes(300))
      tell({.what = order::set_voters, .number = 1 + 2 * static_cast<std::uint32_t>(dice_.below(3))});
    if (sometimes(30)) elect(group_.voters[dice_.below(group_.voters.size())]);
  }

  void elect(std::uint32_t node) {
    leader_ = node;
    keeper_.rest();
  }

  void act(machine& one) {
    if (is_calm_) one.runs = !one.is_gone;
    if (!one.runs) return;
    if (one.number == 0) {
      const auto made = tell({.what = order::admit,
                              .token = one.key,
                              .key = one.key,
                              .at = {0, one.key, std::to_string(dice_.below(3))}});
      if (!made || made->why != refusal::none) return;
      EXPECT_TRUE(given_.insert(made->node).second) << "a number was given twice";
      one.number = made->node;
      one.copy = log_;
      one.copy.nodes.at(one.number).at.version = 1;
    }
    one.copy.take_in(sometimes(2) ? any_machine().copy : log_);
    if (!one.copy.nodes.contains(one.number) || one.copy.nodes.at(one.number).is == standing::released) {
      EXPECT_FALSE(has(group_.voters, one.number)) << "it stops, and has a vote";
      one.runs = false, one.is_gone = true;
    } else {
      tell({.what = order::announce, .number = one.number, .at = one.copy.nodes.at(one.number).at});
    }
  }

  void lead() {
    group_.nodes.clear();
    for (const auto& one : machines_)
      if (one.runs && one.number != 0) group_.nodes[one.number] = health::up;
    const auto step = keeper_.next(log_, group_, leader_, now_);
    if (!step || sometimes(4)) return;
    switch (step->what) {
      case controller_step::kind::take_in: return group_.learners.push_back(step->node);
      case controller_step::kind::take_out: return void(std::erase(group_.learners, step->node));
      case controller_step::kind::tell: return void(tell(step->told));
      case controller_step::kind::hand_over: return elect(step->node);
      case controller_step::kind::assign: return assign(step->voters);
    }
  }

  void assign(const std::vector<std::uint32_t>& voters) {
    EXPECT_TRUE(has(voters, leader_));
    EXPECT_TRUE(voters.size() % 2 == 1 || log_.nodes.at(leader_).is == standing::leaving);
    const bool somebody_leaves = std::ranges::any_of(
        group_.voters, [this](auto one) { return log_.nodes.at(one).is != standing::in; });
    EXPECT_TRUE(voters.size() >= std::min<std::size_t>(group_.voters.size(), log_.voters) || somebody_leaves)
        << "a failure has lowered their number";
    for (const auto one : voters)
      EXPECT_TRUE(has(group_.voters, one) ||
                  (std::erase(group_.learners, one) == 1 && group_.nodes.contains(one)));
    for (const auto one : std::exchange(group_.voters, voters))
      if (!has(voters, one)) group_.learners.push_back(one);
  }

  void expect_in_or_out() const {
    std::set<std::string> zones, voting_zones;
    for (const auto& [number, one] : log_.nodes) {
      const auto its = std::ranges::find(machines_, number, &machine::number);
      ASSERT_TRUE(one.is == standing::in && its != machines_.end() && its->runs) << "n" << number;
      EXPECT_EQ(its->copy, log_);
      EXPECT_NE(has(group_.voters, number), has(group_.learners, number));
      zones.insert(one.at.zone);
      if (has(group_.voters, number)) voting_zones.insert(one.at.zone);
    }
    EXPECT_EQ(group_.voters.size() + group_.learners.size(), log_.nodes.size());
    EXPECT_EQ(group_.voters.size(), std::min<std::size_t>(log_.voters, (log_.nodes.size() - 1) | 1));
    EXPECT_EQ(voting_zones.size(), std::min(zones.size(), group_.voters.size()));
    for (const auto& one : machines_)
      EXPECT_TRUE(!one.runs || one.number == 0 || log_.nodes.contains(one.number));
  }

  random_stream dice_;
  node_registry log_;
  voter_keeper::situation group_{{}, {1}, {}};
  registry_controller keeper_{1s};
  std::uint32_t leader_ = 1;
  std::vector<machine> machines_;
  std::set<std::uint32_t> given_{1};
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
  node_registry all;
  EXPECT_EQ(all.apply({.what = order::invite}).why, refusal::not_founded);
  all.found({.nodes = {{4, {{1, "a"}}}}});
  all.apply({.what = order::invite, .token = "t", .terms = {.ends_ms = 10, .uses = 2}});
  const auto admit = [&](const std::string& key, const std::string& address, std::int64_t now_ms = 0) {
    return all.apply({.what = order::admit, .token = "t", .key = key, .at = {0, address}, .now_ms = now_ms});
  };
  EXPECT_EQ(admit("k", "b", 10).why, refusal::no_such_token);
  EXPECT_EQ(admit("k", "").why, refusal::no_such_token) << "it is not for a person";
  EXPECT_EQ(admit("k", "a").why, refusal::address_taken);
  EXPECT_EQ(admit("k", "b").node, 5u);
  EXPECT_EQ(admit("l", "c").node, 6u);
  EXPECT_EQ(admit("m", "d").why, refusal::no_such_token);
  EXPECT_EQ(admit("k", "b", 99).node, 5u);
  EXPECT_EQ(all.apply({.what = order::leave, .number = 4, .is_forced = true}).why, refusal::last_node);
}

}  // namespace
}  // namespace bulwark::enrolment
