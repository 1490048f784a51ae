// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>

#include "bulwark/consensus/core/commit_offer.hpp"
#include "bulwark/consensus/core/joint_command.hpp"
#include "bulwark/consensus/core/named_machines.hpp"

namespace bulwark::consensus::keys::simulation {

// Goal: a joint command changes all of its states or none, on every replica alike. Method: real
// named_machines with states that list their commands.
namespace {

class command_list final : public state_machine {
 public:
  bytes apply(const bytes& command) override { return list_ += command; }
  [[nodiscard]] bytes query(const bytes&) const override { return list_; }
  [[nodiscard]] std::optional<bytes> save() const override { return list_; }
  bool restore(std::string_view saved) override {
    list_ = saved;
    return true;
  }

 private:
  bytes list_;
};

named_machines machines_with(const std::vector<std::string>& names) {
  std::map<std::string, named_machines::factory> factories;
  for (const auto& name : names) factories[name] = [] { return std::make_unique<command_list>(); };
  return {std::make_unique<command_list>(), factories, {}, wire_bytes_max, 1u << 20};
}

joint_reply apply_joint(named_machines& machines, const joint_command& command) {
  return read_joint_reply(machines.apply(joint_payload(command))).value();
}

TEST(joint_commands, a_replica_that_lacks_a_state_reaches_the_same_verdicts) {
  for (const auto& declared : std::vector<std::vector<std::string>>{{"a", "b"}, {"a"}, {}}) {
    auto machines = machines_with(declared);
    const auto guards = apply_joint(machines, {.wanted = {7, 8}}).guards;
    const joint_command commit{.required = {{7, guards.at(0)}, {8, guards.at(1)}},
                               .parts = {{"a", "1"}, {"b", "2"}}};
    EXPECT_TRUE(apply_joint(machines, commit).is_applied);
    EXPECT_EQ(apply_joint(machines, {.revoked = {8}, .wanted = {7, 8}}).guards.at(0), guards.at(0));
    EXPECT_FALSE(apply_joint(machines, commit).is_applied);

    auto restored = machines_with({"a", "b"});
    ASSERT_TRUE(restored.restore(machines.save().value()));
    EXPECT_THAT(apply_joint(restored, {.required = {commit.required.front()}, .parts = commit.parts}).replies,
                testing::ElementsAre("11", "22"));
    EXPECT_GT(apply_joint(restored, {.revoked = {8}, .wanted = {8}}).guards.at(0), guards.at(1));
  }
}

TEST(joint_commands, a_truncated_command_or_a_dropped_state_lets_nothing_through) {
  auto machines = machines_with({"a"});
  EXPECT_THAT(machines.save().value(), testing::Not(testing::HasSubstr("/joint")));
  const joint_command commit{.required = {{7, apply_joint(machines, {.wanted = {7}}).guards.at(0)}},
                             .parts = {{"a", "1"}, {"a", "2"}}};
  const auto payload = joint_payload(commit);
  machines.apply(payload.substr(0, payload.size() - 1));
  EXPECT_EQ(machines.query(addressed_to("a", {})), "");
  machines.apply(drop_state_command("a"));
  EXPECT_FALSE(apply_joint(machines, commit).is_applied);
}

TEST(joint_commands, an_exchange_revokes_the_guard_of_a_host_that_may_lose_its_keys_and_no_other) {
  const auto keeps_guard_of_7 = [](const exchange& command) {
    auto machines = machines_with({});
    const auto guard = apply_joint(machines, {.wanted = {7}}).guards.at(0);
    joint_command joint;
    add_guards(command, joint);
    apply_joint(machines, joint);
    return apply_joint(machines, {.required = {{7, guard}}}).is_applied;
  };
  EXPECT_FALSE(keeps_guard_of_7({.host = {.id = 8}, .silent = {{.id = 9}, {.id = 7}}}));
  EXPECT_FALSE(keeps_guard_of_7({.host = {.id = 7}, .leaves = true}));
  EXPECT_FALSE(keeps_guard_of_7({.host = {.id = 7}, .extension = {.renews_guard = true}}));
  EXPECT_TRUE(keeps_guard_of_7({.host = {.id = 7}, .silent = {{.id = 8}}}));
  EXPECT_TRUE(keeps_guard_of_7({.host = {.id = 8}, .leaves = true}));
}

TEST(joint_commands, the_oldest_guard_makes_room) {
  auto machines = machines_with({});
  joint_command many;
  for (std::uint64_t owner = 16'385; owner > 0; --owner) many.wanted.push_back(owner);
  const auto guards = apply_joint(machines, many).guards;
  EXPECT_FALSE(apply_joint(machines, {.required = {{16'385, guards.at(0)}}}).is_applied);
  EXPECT_TRUE(apply_joint(machines, {.required = {{16'384, guards.at(1)}}}).is_applied);
}

}  // namespace

}  // namespace bulwark::consensus::keys::simulation
