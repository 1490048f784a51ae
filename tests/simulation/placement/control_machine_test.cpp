// SPDX-License-Identifier: BSD-3-Clause
#include <gtest/gtest.h>

#include "placement/control_machine.hpp"
#include "register_machine.hpp"

namespace bulwark::consensus::placement {

// Goal: a partition does not change while a backup is cut. Method: the real machine around a few registers.
namespace {

std::unique_ptr<state_machine> pausing_registers() {
  return with_pauses(std::make_unique<test::register_machine>(), "paused", [](std::uint64_t) {});
}

TEST(backup_pauses, commands_have_no_effect_until_the_same_cut_ends_even_after_a_restore) {
  const auto machine = pausing_registers();
  machine->apply("key before");
  EXPECT_EQ(machine->apply(begin_cut_command(7)), control_applied);
  EXPECT_EQ(machine->apply("key during"), "paused");
  EXPECT_NE(machine->apply(begin_cut_command(8)), control_applied);
  EXPECT_NE(machine->apply(end_cut_command(8)), control_applied);

  const auto restored = pausing_registers();
  ASSERT_TRUE(restored->restore(machine->save().value()));
  EXPECT_EQ(restored->apply("key during"), "paused");
  EXPECT_EQ(restored->apply(end_cut_command(7)), control_applied);
  EXPECT_EQ(restored->apply("key after"), "before");
}

}  // namespace

}  // namespace bulwark::consensus::placement
