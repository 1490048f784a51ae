// SPDX-License-Identifier: BSD-3-Clause
// Goal: while a child waits for an external dependency, its siblings serve, the parent supervisor sees the
// tree as ready, and the process warns until the child runs.
// Method: a start function throws for some time, in root and nested supervisors, in virtual time.
#include <algorithm>
#include <stdexcept>

#include "bulwark/actors/node_warnings.hpp"
#include "supervisor_fixture.hpp"

namespace bulwark {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

class late_children : public supervisor_fixture {
 protected:
  child needing_database(const test_worker& worker) {
    auto result = worker.as_child();
    result.start = [this, start = result.start](caf::actor_system& system, const caf::actor& supervisor) {
      if (!database) throw std::runtime_error{"database:\nconnection refused"};
      return start(system, supervisor);
    };
    return result;
  }

  static std::string warning_about(const std::string& path) {
    for (const auto& warning : process_warnings().all())
      if (warning.about == path) return warning.text;
    return {};
  }

  bool database = false;
};

TEST_F(late_children, come_up_when_they_can_and_keep_nobody_waiting) {
  auto app = below("app", restart_strategy::one_for_one, {needing_database(a), b.as_child()}, 2);
  app.flags.retry_first_starts = true;
  start(restart_strategy::one_for_one, {supervisor_child(app), c.as_child()});
  EXPECT_EQ(successor_of(b.ref, 1), 2);
  EXPECT_EQ(successor_of(c.ref, 1), 2) << "it stands behind a tree that is ready";
  world.advance(10min);
  EXPECT_EQ(recorder.count(event_kind::started, "app/b"), 1u);
  EXPECT_THAT(
      warning_about("app/a"),
      HasSubstr("does not run: std::runtime_error: database:\\nconnection refused; it will be retried"));
  database = true;
  world.advance(5s);
  EXPECT_EQ(successor_of(a.ref, 1), 2);
  EXPECT_EQ(warning_about("app/a"), "");
}

TEST_F(late_children, of_supervisors_below_are_tried_again_as_well) {
  auto inner = below("inner", restart_strategy::one_for_one, {needing_database(a), b.as_child()});
  auto app = below("app", restart_strategy::one_for_one, {supervisor_child(inner)});
  app.flags.retry_first_starts = true;
  start(restart_strategy::one_for_one, {supervisor_child(app)});
  EXPECT_EQ(successor_of(b.ref, 1), 2);
  database = true;
  world.advance(5s);
  EXPECT_EQ(successor_of(a.ref, 1), 2);
  EXPECT_EQ(recorder.count(event_kind::started, "app/inner/b"), 1u);
}

TEST_F(late_children, end_the_tree_where_nothing_is_said) {
  start(restart_strategy::one_for_one, {b.as_child(), needing_database(a)});
  EXPECT_EQ(recorder.count(event_kind::gave_up, ""), 1u);
  EXPECT_EQ(warning_about("a"), "");
  root_ = nullptr;
}

TEST_F(late_children, leave_no_warning_behind_when_their_tree_ends) {
  auto worker_child = needing_database(a);
  worker_child.spec.retry_first_start = true;
  start(restart_strategy::one_for_one, {worker_child});
  EXPECT_NE(warning_about("a"), "");
  caf::anon_send_exit(root_, caf::exit_reason::user_shutdown);
  root_ = nullptr;
  world.drain();
  EXPECT_EQ(warning_about("a"), "");
}

TEST_F(late_children, that_are_given_up_stay_a_warning_until_an_order_starts_them) {
  auto worker_child = a.as_child();
  worker_child.spec.own_limit = restart_limit{1, 1min};
  worker_child.spec.exceeded = exceeded_policy::stop();
  start(restart_strategy::one_for_one, {worker_child});
  tell(a.ref, "crash");
  tell(a.ref, "crash");
  EXPECT_THAT(warning_about("a"), HasSubstr("stays down"));
  const auto reply = testkit::ask<child_started>(world.system(), root_, restart_child{"a"});
  world.drain();
  EXPECT_TRUE(reply->value);
  EXPECT_EQ(warning_about("a"), "");
}

}  // namespace
}  // namespace bulwark
