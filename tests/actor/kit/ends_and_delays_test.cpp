// SPDX-License-Identifier: BSD-3-Clause
// Goal: a test can make a child exit for any reason, use a slow child, and see why the root has exited.
// Method: small trees run in virtual time.
#include "bulwark/actors/messages.hpp"
#include "bulwark/supervision/messages.hpp"
#include "bulwark/testkit/matchers.hpp"
#include "bulwark/testkit/slow_child.hpp"

namespace bulwark::testkit {
namespace {

using namespace std::chrono_literals;

TEST(ends_and_delays, a_transient_child_is_restarted_after_an_error_and_not_after_a_normal_end) {
  deterministic_system world;
  auto worker = slow_child("a", {});
  worker.spec.restart = restart_type::transient;
  auto tree = observe(world, {.children = {worker}});
  end_with(tree / "a", caf::make_error(service_error::overloaded));
  EXPECT_THAT(tree, InOrder(Crashed("a", Reason("overloaded")), Restarted("a")));
  tree.forget();
  end_normally(tree / "a");
  EXPECT_THAT(tree, Exactly(Crashed("a", Reason(exit_kind::normal))));
}

TEST(ends_and_delays, a_slow_child_takes_its_time_to_start_and_to_stop) {
  deterministic_system world;
  auto tree = observe(world, {.children = {slow_child("a", {.to_start = 2s, .to_stop = 3s})}});
  tree.advance(1999ms);
  EXPECT_THAT(tree, Tree({"a starting"}));
  tree.advance(1ms);
  EXPECT_THAT(tree, Tree({"a up"}));
  ask_to_stop(tree.root());
  tree.advance(2999ms);
  EXPECT_FALSE(tree.exit_reason());
  tree.advance(1ms);
  EXPECT_EQ(describe_exit(tree.exit_reason().value()).kind, exit_kind::shutdown);
}

TEST(ends_and_delays, the_root_tells_that_it_gave_up) {
  deterministic_system world;
  auto tree = observe(world, {.flags = {.intensity = 0}, .children = {slow_child("a", {})}});
  testkit::kill(tree / "a");
  EXPECT_EQ(tree.exit_reason().value(), supervision_error::gave_up);
}

TEST(ends_and_delays, events_of_mail_and_recovery_have_matchers_and_enums_their_names) {
  const auto event = [](event_kind kind) {
    supervision_event result;
    result.kind = kind;
    result.path = "a";
    return result;
  };
  EXPECT_THAT(event(event_kind::quarantined), Quarantined("a"));
  EXPECT_THAT(event(event_kind::restored), Restored("a"));
  EXPECT_THAT(event(event_kind::point_given_up), PointGivenUp("a"));
  EXPECT_THAT(event(event_kind::point_lost), testing::AllOf(PointLost("a"), testing::Not(Restored("a"))));
  EXPECT_EQ(testing::PrintToString(restart_type::transient), "transient");
  EXPECT_EQ(testing::PrintToString(service_error::hung), "hung");
}

}  // namespace
}  // namespace bulwark::testkit
