// SPDX-License-Identifier: BSD-3-Clause
// Goal: a busy leader asks a member whose votes come too late only now and then, and nobody waits longer than
// the pause for that. Method: three replicas under virtual time, whose packets are counted.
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
    leader_ = group_.leader();
    ASSERT_NE(leader_, 0u);
    group_.system().advance(1s);
    quick_ = leader_ % 3 + 1, spare_ = quick_ % 3 + 1;
    const auto lead = [&] { return group_.packets_to(quick_) - group_.packets_to(spare_); };
    const auto before = lead();
    for (int i = 0; i < 10; ++i) ASSERT_TRUE(is_done_at_once(leader_, request_kind::write));
    if (static_cast<std::ptrdiff_t>(lead() - before) < 0) std::swap(quick_, spare_);
  }

  bool is_done_at_once(std::uint32_t node, request_kind kind) {
    const auto asked = group_.submit(node, kind, "x");
    group_.system().settle();
    return asked->result && asked->result->outcome == done;
  }

  replica_group group_{3, 0, spare_pause};
  std::uint32_t leader_ = 0, quick_ = 0, spare_ = 0;
};

TEST_F(spare_member, gets_one_packet_for_many_writes_and_reads_and_misses_none) {
  const auto before = group_.packets_to(spare_);
  for (int i = 0; i < 40; ++i)
    ASSERT_TRUE(is_done_at_once(leader_, i % 2 == 0 ? request_kind::read : request_kind::write));
  EXPECT_EQ(group_.packets_to(spare_), before);
  group_.system().advance(spare_pause);
  EXPECT_GE(group_.status(spare_).applied + 1, group_.status(leader_).applied);
}

TEST_F(spare_member, gets_the_writes_of_many_clients_at_once) {
  const auto before = group_.packets_to(spare_);
  for (int i = 0; i < 8; ++i) group_.write(leader_, "x");
  group_.system().settle();
  EXPECT_GT(group_.packets_to(spare_), before);
}

TEST_F(spare_member, serves_its_own_clients_at_once) {
  for (const auto kind : {request_kind::write, request_kind::read, request_kind::write, request_kind::read})
    EXPECT_TRUE(is_done_at_once(spare_, kind));
}

TEST_F(spare_member, takes_the_place_of_one_that_fails_within_the_pause) {
  group_.isolate(quick_, true);
  const auto first = group_.write(leader_, "first");
  group_.system().settle();
  EXPECT_FALSE(first->result);
  group_.system().advance(spare_pause);
  ASSERT_TRUE(first->result);
  EXPECT_EQ(first->result->outcome, done);
  for (const auto kind : {request_kind::write, request_kind::read, request_kind::write})
    EXPECT_TRUE(is_done_at_once(leader_, kind));
}

}  // namespace
}  // namespace bulwark::test
