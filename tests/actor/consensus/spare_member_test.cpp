// SPDX-License-Identifier: BSD-3-Clause
// Goal: a busy leader only occasionally sends to a member whose votes arrive too late, and this delays no
// request by more than the pause.
// Method: three replicas run in virtual time, and their packets are counted.
#include <gtest/gtest.h>

#include "replica_group.hpp"

namespace bulwark::test {
namespace {

using namespace consensus;
using namespace std::chrono_literals;

class spare_member : public testing::Test {
 protected:
  static constexpr auto spare_pause = 2ms;

  void SetUp() override {
    leader = group.leader();
    ASSERT_NE(leader, 0u);
    group.system().advance(1s);
    quick = leader % 3 + 1;
    spare = quick % 3 + 1;
    const auto lead = [&] { return group.packets_to(quick) - group.packets_to(spare); };
    const auto before = lead();
    for (int i = 0; i < 10; ++i) ASSERT_TRUE(is_done_at_once(leader, request_kind::write));
    if (static_cast<std::ptrdiff_t>(lead() - before) < 0) std::swap(quick, spare);
  }

  bool is_done_at_once(std::uint32_t node, request_kind kind) {
    const auto request = group.submit(node, kind, "x");
    group.system().settle();
    return request->result && request->result->outcome == done;
  }

  replica_group group{3, 0, spare_pause};
  std::uint32_t leader = 0, quick = 0, spare = 0;
};

TEST_F(spare_member, gets_one_packet_for_many_writes_and_reads_and_misses_none) {
  const auto before = group.packets_to(spare);
  for (int i = 0; i < 40; ++i)
    ASSERT_TRUE(is_done_at_once(leader, i % 2 == 0 ? request_kind::read : request_kind::write));
  EXPECT_EQ(group.packets_to(spare), before);
  group.system().advance(4 * spare_pause);
  EXPECT_GE(group.status(spare).applied + 1, group.status(leader).applied);
}

TEST_F(spare_member, is_left_alone_beyond_the_pause_while_the_others_decide) {
  const auto before = group.packets_to(spare);
  for (int round = 0; round < 3; ++round) {
    for (int i = 0; i < 8; ++i) group.write(leader, "x");
    group.system().advance(spare_pause);
  }
  EXPECT_EQ(group.packets_to(spare), before);
  group.system().advance(spare_pause);
  EXPECT_GT(group.packets_to(spare), before);
}

TEST_F(spare_member, serves_its_own_clients_at_once) {
  for (const auto kind : {request_kind::write, request_kind::read, request_kind::write, request_kind::read})
    EXPECT_TRUE(is_done_at_once(spare, kind));
}

TEST_F(spare_member, takes_the_place_of_one_that_fails_within_the_pause) {
  group.isolate(quick, true);
  const auto first = group.write(leader, "first");
  group.system().settle();
  EXPECT_FALSE(first->result);
  group.system().advance(spare_pause);
  ASSERT_TRUE(first->result);
  EXPECT_EQ(first->result->outcome, done);
  for (const auto kind : {request_kind::write, request_kind::read, request_kind::write})
    EXPECT_TRUE(is_done_at_once(leader, kind));
}

TEST_F(spare_member, is_asked_within_the_pause_for_a_read_that_the_others_leave_open) {
  group.isolate(quick, true);
  const auto request = group.submit(leader, request_kind::read, "x");
  group.system().settle();
  EXPECT_FALSE(request->result);
  group.system().advance(spare_pause);
  ASSERT_TRUE(request->result);
  EXPECT_EQ(request->result->outcome, done);
}

}  // namespace
}  // namespace bulwark::test
