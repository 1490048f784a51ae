// SPDX-License-Identifier: BSD-3-Clause
// Goal: the start function of a temporary child is released once the child runs, because it is never
// restarted. The start function of any other child is kept for as long as the child may be restarted.
// Method: start functions capture a shared pointer, which the test observes through a weak pointer.
#include "orders_fixture.hpp"

namespace bulwark {
namespace {

class start_functions : public supervisor_orders {
 protected:
  /// Returns the worker as a child whose start function owns the object that `held` observes.
  child holding(const test_worker& worker, restart_type type) {
    auto result = with(worker, type);
    auto resource = std::make_shared<int>(7);
    held = resource;
    result.start = [resource = std::move(resource), start = result.start](caf::actor_system& system,
                                                                          const caf::actor& supervisor) {
      return start(system, supervisor);
    };
    return result;
  }

  std::weak_ptr<int> held;
};

TEST_F(start_functions, of_temporary_children_are_let_go_once_they_run) {
  for (const auto strategy :
       {restart_strategy::one_for_one, restart_strategy::one_for_all, restart_strategy::rest_for_one}) {
    start(strategy, {});
    ASSERT_EQ(start_by(start_child{holding(a, restart_type::temporary)}), "a");
    EXPECT_TRUE(held.expired());
    EXPECT_EQ(successor_of(a.ref, 1), 2) << "it serves all the same";
    EXPECT_EQ(give(terminate_child{"a"}), "ok");
    EXPECT_EQ(counts(), "0 0 0 0");
    a = test_worker{world.system(), "a"};
    caf::anon_send_exit(root_, caf::exit_reason::user_shutdown);
    world.drain();
  }
}

TEST_F(start_functions, of_others_stay_until_they_are_forgotten) {
  for (const auto type : {restart_type::permanent, restart_type::transient}) {
    start(restart_strategy::one_for_one, {});
    ASSERT_EQ(start_by(start_child{holding(a, type)}), "a");
    EXPECT_FALSE(held.expired());
    tell(a.ref, "crash");
    EXPECT_EQ(successor_of(a.ref, 1), 2);
    EXPECT_EQ(give(terminate_child{"a"}), "ok");
    EXPECT_FALSE(held.expired());
    EXPECT_EQ(give(delete_child{"a"}), "ok");
    EXPECT_TRUE(held.expired());
    a = test_worker{world.system(), "a"};
    caf::anon_send_exit(root_, caf::exit_reason::user_shutdown);
    world.drain();
  }
}

}  // namespace
}  // namespace bulwark
