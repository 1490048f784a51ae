// SPDX-License-Identifier: BSD-3-Clause
// Goal: a node with an empty disk votes only if the group was founded with that disk, or has admitted it.
// Method: the test plays the peers of one replica.
#include <gtest/gtest.h>

#include "replica_bench.hpp"

namespace bulwark::consensus {
namespace {

constexpr disk_id tested_disk{100};

void begin_empty(replica_options& options) { options.disk = {tested_disk, disk_standing::fresh, {}}; }
void begin_forgetful(replica_options& options) { options.disk = {tested_disk, disk_standing::forgot, {}}; }
void begin_whole(replica_options& options) {
  options.disk = {tested_disk, disk_standing::sound, {{node_id{2}, disk_id{200}}}};
}
void begin_to_join(replica_options& options) {
  begin_empty(options);
  options.members.erase(options.members.begin());
  options.joins = true;
}

bool sends_promise(replica_bench& bench, disk_id expected_disk = {}) {
  bench.clear();
  bench.receive(2, prepare{{5, node_id{2}}, {}, expected_disk});
  bench.sync();
  return !bench.sent_of<promise>().empty();
}

void announce_disk(replica_bench& bench, std::uint32_t node) {
  bench.receive(node, beat{1 | shows_disks});
  bench.receive(node, disk_shown{disk_id{std::uint64_t{100} * node}, disk_standing::fresh, {}});
}

TEST(disks, the_disk_of_a_new_group_votes_once_all_others_have_agreed) {
  replica_bench bench{3, {}, begin_empty};
  announce_disk(bench, 2);
  announce_disk(bench, 3);
  ASSERT_EQ(bench.sent_of<disk_shown>().size(), 2U);
  bench.receive(2, disk_known{tested_disk, true, disk_id{200}});
  EXPECT_EQ(bench.noted_sound, 0U);
  EXPECT_FALSE(sends_promise(bench));
  bench.receive(3, disk_known{tested_disk, true, disk_id{300}});
  EXPECT_EQ(bench.noted_sound, 1U);
  EXPECT_TRUE(sends_promise(bench));
}

TEST(disks, one_that_knows_another_disk_keeps_it_from_voting) {
  replica_bench bench{3, {}, begin_empty};
  announce_disk(bench, 2);
  announce_disk(bench, 3);
  bench.receive(2, disk_known{tested_disk, true, disk_id{200}});
  bench.receive(3, disk_known{tested_disk, false, disk_id{300}});
  bench.receive(2, disk_known{tested_disk, true, disk_id{200}});
  EXPECT_EQ(bench.noted_sound, 0U);
  EXPECT_FALSE(sends_promise(bench));
  EXPECT_EQ(bench.core().status().disk, disk_vote::lost);
}

TEST(disks, whoever_has_no_vote_to_give_is_not_counted_on) {
  replica_bench bench{3, {}, begin_empty};
  bench.clear();
  bench.receive(2, beat{1});
  EXPECT_TRUE(bench.sent_of<beat_ack>().empty());
}

TEST(disks, a_group_of_one_begins_at_once) {
  replica_bench bench{1, {}, begin_empty};
  bench.sync();
  EXPECT_EQ(bench.noted_sound, 1U);
  bench.pass(std::chrono::milliseconds{200});
  bench.sync();
  EXPECT_EQ(bench.core().status().role, replica_role::leader);
}

TEST(disks, a_group_of_one_that_had_another_disk_does_not_begin_anew) {
  replica_bench bench{1, {}, begin_forgetful};
  bench.pass(std::chrono::seconds{2});
  EXPECT_EQ(bench.core().status().role, replica_role::learner);
}

TEST(disks, the_first_disk_of_a_node_that_is_shown_is_the_only_one) {
  replica_bench bench{3, {}, begin_empty};
  announce_disk(bench, 2);
  bench.receive(2, disk_shown{disk_id{201}, disk_standing::fresh, {}});
  const auto answers = bench.sent_of<disk_known>();
  ASSERT_EQ(answers.size(), 2U);
  EXPECT_EQ(answers[0], (disk_known{disk_id{200}, true, tested_disk}));
  EXPECT_EQ(answers[1], (disk_known{disk_id{201}, false, tested_disk}));
}

TEST(disks, nobody_is_new_to_a_node_that_was_there_before) {
  replica_bench bench{3, {}, begin_whole};
  announce_disk(bench, 2);
  announce_disk(bench, 3);
  const auto answers = bench.sent_of<disk_known>();
  ASSERT_EQ(answers.size(), 2U);
  EXPECT_TRUE(answers[0].begins);
  EXPECT_FALSE(answers[1].begins);
  EXPECT_TRUE(bench.noted_disks.empty());
}

/// The node learned chosen values while it waited to be admitted. Now one of its peers has lost its disk too.
TEST(disks, whoever_has_learned_of_the_group_takes_no_disk_for_the_first_one_of_another) {
  recovered_state learned;
  learned.chosen = learned.snapshot = learned.kept = slot{9};
  replica_bench bench{3, learned, begin_empty};
  bench.receive(3, disk_known{tested_disk, true, disk_id{301}});
  EXPECT_TRUE(bench.noted_disks.empty());
  bench.receive(3, beat{1 | shows_disks});
  bench.receive(3, disk_shown{disk_id{301}, disk_standing::fresh, {}});
  EXPECT_EQ(bench.sent_of<disk_known>(), (std::vector{disk_known{disk_id{301}, false, tested_disk}}));
}

TEST(disks, a_node_that_will_join_has_no_say_in_how_the_group_begins) {
  replica_bench bench{3, {}, begin_to_join};
  announce_disk(bench, 2);
  EXPECT_TRUE(bench.sent_of<disk_known>().empty());
  EXPECT_TRUE(bench.noted_disks.empty());
}

TEST(disks, nodes_that_know_nothing_of_disks_hear_nothing_of_them) {
  replica_bench bench{3, {}, begin_empty};
  bench.receive(2, beat{1});
  bench.pass(std::chrono::seconds{1});
  EXPECT_TRUE(bench.sent_of<disk_shown>().empty());
}

/// Returns a recovered state whose configuration lets node 1 vote with `voting_disk`.
recovered_state state_with_disk(disk_id voting_disk) {
  recovered_state found;
  found.chosen = found.snapshot = found.kept = slot{9};
  found.group = {slot{7},
                 {},
                 {{node_id{1}, true, {}, voting_disk, 4}, {node_id{2}, true, {}}, {node_id{3}, true, {}}},
                 0};
  return found;
}

TEST(disks, the_disk_that_the_group_took_in_votes_when_it_is_asked_by_name) {
  replica_bench bench{3, state_with_disk(tested_disk), begin_empty};
  EXPECT_FALSE(sends_promise(bench));  // The candidate knows only the earlier configuration.
  EXPECT_TRUE(sends_promise(bench, tested_disk));
}

TEST(disks, a_disk_that_was_replaced_does_not_vote_when_it_comes_back) {
  replica_bench bench{3, state_with_disk(disk_id{101}), begin_whole};
  EXPECT_FALSE(sends_promise(bench));
  EXPECT_FALSE(sends_promise(bench, disk_id{101}));
  EXPECT_EQ(bench.core().status().disk, disk_vote::lost);
}

TEST(disks, a_disk_that_was_replaced_and_does_not_know_it_gives_no_word_for_the_other) {
  replica_bench bench{3, {}, begin_whole};
  EXPECT_FALSE(sends_promise(bench, disk_id{101}));
  bench.clear();
  bench.receive(2, confirm{{5, node_id{2}}, 1, 0, disk_id{101}});
  bench.receive(2, accept{{5, node_id{2}}, slot{1}, {one_command("a")}, {}, slot{7}, disk_id{101}});
  bench.sync();
  EXPECT_TRUE(bench.sent_of<confirmed>().empty());
  EXPECT_TRUE(bench.sent_of<accepted>().empty());
}

TEST(disks, ballots_of_the_disk_before_are_not_used_again) {
  replica_bench bench{1, state_with_disk(tested_disk), begin_empty};
  bench.pass(std::chrono::milliseconds{300});
  EXPECT_FALSE(bench.core().status().role == replica_role::leader);
  for (const auto& request : bench.waiting_of<prepare>()) EXPECT_GT(request.under.round, 4U);
}

TEST(disks, the_leader_takes_in_a_voter_with_another_disk_once_it_knows_enough) {
  replica_bench bench{3, {}, begin_whole};
  const auto under = bench.become_leader();
  bench.receive(3, beat{1 | shows_disks});
  bench.receive(3, disk_shown{disk_id{301}, disk_standing::forgot, slot{1}});
  bench.receive(2, beat_ack{0, {0, node_id{2}}, under, true, slot{1}});
  bench.pass(std::chrono::milliseconds{110});
  std::optional<configuration> proposed;
  for (const auto& run : bench.sent_of<accept>())
    for (const auto& entry : run.values)
      if (is_configuration(entry)) proposed = configuration_in(entry, run.first);
  ASSERT_TRUE(proposed);
  EXPECT_EQ(proposed->find(node_id{3})->disk, disk_id{301});
  EXPECT_EQ(proposed->find(node_id{3})->begins_behind, under.round);
  EXPECT_EQ(proposed->find(node_id{2})->disk, disk_id::none);
}

}  // namespace
}  // namespace bulwark::consensus
