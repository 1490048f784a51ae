// SPDX-License-Identifier: BSD-3-Clause
// Goal: an exception from a user's callback is contained and reported as an event. The tree, the siblings and
// the process keep running.
// Method: hooks, sinks and exit handlers throw, in virtual time.
#include <stdexcept>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/supervision/storm_sink.hpp"
#include "bulwark/testkit/matchers.hpp"
#include "supervisor_fixture.hpp"

namespace bulwark {
namespace {

using namespace std::chrono_literals;
using testing::Contains;
using testing::HasSubstr;

using hooks = supervisor_fixture;

[[noreturn]] void fail() { throw std::runtime_error{"no hands"}; }

TEST_F(hooks, that_throw_are_told_and_disturb_nobody) {
  auto worker_child = a.as_child();
  worker_child.spec.restart = restart_type::transient;
  worker_child.gone = [](bool) { fail(); };
  start(restart_strategy::one_for_one, {worker_child, b.as_child()});
  tell(a.ref, "quit");
  EXPECT_THAT(recorder.events(), Contains(testkit::Event(event_kind::hook_failed, "a",
                                                         {testkit::Reason("`gone` threw std::runtime_error: "
                                                                          "no hands")})));
  EXPECT_EQ(successor_of(b.ref, 1), 2);
  EXPECT_EQ(recorder.count(event_kind::exited, "b"), 0u);
}

TEST_F(hooks, that_throw_at_the_end_of_a_tree_do_not_end_the_process) {
  auto worker_child = a.as_child();
  worker_child.gone = [](bool) { fail(); };
  worker_child.abandoned = [](const caf::actor&) { throw 7; };
  start(restart_strategy::one_for_one,
        {supervisor_child(below("sub", restart_strategy::one_for_one, {worker_child})), b.as_child()});
  kill("sub");
  EXPECT_EQ(successor_of(a.ref, 1), 2);
  kill_now(root_);
  root_ = nullptr;
  world.drain();
  EXPECT_EQ(ref_stats(b.ref).state, ref_state::closed) << "also behind one whose hook threw";
}

TEST_F(hooks, a_sink_that_throws_loses_no_more_than_it_was_told) {
  supervisor_options options;
  options.children = {a.as_child()};
  options.sink = [next = recorder.sink()](const supervision_event& event) {
    next(event);
    fail();
  };
  root_ = spawn_supervisor(world.system(), options);
  world.drain();
  tell(a.ref, "crash");
  EXPECT_EQ(recorder.count(event_kind::restarted, "a"), 1u);
  EXPECT_EQ(successor_of(a.ref, 1), 2);
  const storm_sink storm{options.sink, {}};
  supervision_event event;
  event.path = "x";
  storm.sink()(event);
  EXPECT_EQ(recorder.count(event_kind::started, "x"), 1u);
}

/// Throws from on_exit(), which CAF by itself would not survive.
class throwing_on_exit final : public service_actor {
 public:
  using service_actor::service_actor;
  caf::behavior make_behavior() override {
    return {[this](const std::string&) { quit(caf::make_error(caf::sec::bad_function_call)); },
            [](std::int64_t number) { return number + 1; }};
  }
  void on_exit() override { fail(); }
};

TEST_F(hooks, an_actor_whose_end_throws_is_restarted_like_any_other) {
  auto worker_child = a.as_child();
  worker_child.start = [](caf::actor_system& system, const caf::actor&) {
    return system.spawn<throwing_on_exit>();
  };
  start(restart_strategy::one_for_one, {worker_child});
  tell(a.ref, "fail");
  EXPECT_THAT(recorder.events(), Contains(testkit::Crashed("a", testkit::Reason("bad_function_call"))));
  EXPECT_EQ(successor_of(a.ref, 1), 2);
}

TEST(contained, functions_let_nothing_out) {
  EXPECT_EQ(contain("a test", [] {}), "");
  EXPECT_EQ(contain("a test", [] { fail(); }), "std::runtime_error: no hands");
  EXPECT_EQ(contained(std::function<int(int)>{[](int) -> int { fail(); }}, "a test")(1), 0);
  EXPECT_EQ(contained(std::function<int(int)>{[](int value) { return value + 1; }}, "a test")(1), 2);
  EXPECT_FALSE(contained(std::function<void()>{}, "a test"));
}

}  // namespace
}  // namespace bulwark
