// SPDX-License-Identifier: BSD-3-Clause
// Goal: a resumption repeats what has failed or timed out, and never a step that has succeeded.
#include "workflow_fixture.hpp"

namespace bank {
namespace {

using testing::UnorderedElementsAre;

struct workflow_resumption : workflow_fixture {
  bool is_broken = true;

  std::string resume(const std::string& id = "w") {
    return ask_admin(cluster, "workflow", {{"action", "resume"}, {"id", id}}).dump();
  }

  std::string first_child() { return consensus::workflows::unique_name("order", status().nonce, 1); }

  void ship(workflow& flow, const step_options& options = {.attempts = 1}) const {
    flow.step(
        "ship",
        [this] {
          if (is_broken) throw std::runtime_error{"no van"};
        },
        options);
  }

  /// The order 0 has two children, which charge and then run `go_on`.
  void fail_with_children(const std::function<void(workflow&)>& go_on) {
    code = [this, go_on](workflow& flow, const order& input) {
      if (input.number == 0) return std::get<1>(flow.parallel(child_task(order{1}), child_task(order{2})));
      act(flow, "charge " + std::to_string(input.number));
      go_on(flow);
      return input.number;
    };
    start(0);
  }
};

TEST_P(workflow_resumption, of_a_parent_resumes_its_children) {
  fail_with_children([&](workflow& flow) { ship(flow); });
  EXPECT_THAT(resume(first_child()), HasSubstr("it is a child"));
  is_broken = false;
  EXPECT_EQ(resume(), R"({"changed":1})");
  EXPECT_EQ(result(), 2);
  EXPECT_THAT(effects, UnorderedElementsAre("charge 1", "charge 2"));
}

TEST_P(workflow_resumption, is_refused_if_a_child_was_compensated) {
  fail_with_children([&](workflow& flow) {
    flow.on_failure([&] { flow.step("release", [] {}); });
    ship(flow);
  });
  const auto child = first_child();
  EXPECT_THAT(resume(), testing::ContainsRegex(child + ".* was compensated.*--start-over"));
}

TEST_P(workflow_resumption, is_refused_if_a_child_was_cancelled) {
  fail_with_children([&](workflow& flow) { flow.sleep(3s); });
  node.await(client.force_cancel(first_child()));
  EXPECT_EQ(status(5s).state, workflow_state::failed);
  EXPECT_THAT(resume(), HasSubstr("--start-over"));
}

TEST_P(workflow_resumption, does_not_start_a_purged_child_anew) {
  fail_with_children([&](workflow& flow) { ship(flow); });
  node.await(client.purge(first_child()));
  is_broken = false;
  resume();
  EXPECT_THAT(status().problem, HasSubstr("has expired or was purged"));
  EXPECT_THAT(resume(), HasSubstr("--start-over"));
  EXPECT_THAT(effects, UnorderedElementsAre("charge 1", "charge 2"));
}

TEST_P(workflow_resumption, repeats_a_wait_that_has_timed_out) {
  code = [&](workflow& flow, const order&) {
    act(flow, "charge");
    if (!flow.wait_for<approval>(2s)) throw workflow_failed{"not approved"};
    const auto event = flow.first_of(on_timer(2s), on_signal<approval>());
    if (event.index() == 0) throw workflow_failed{"not approved again"};
    return std::get<1>(event).value;
  };
  start();
  for (const auto* problem : {"not approved", "not approved again"}) {
    for (int repeat = 0; repeat < 2; ++repeat) {
      EXPECT_EQ(status(5s).problem, problem);
      EXPECT_EQ(resume(), R"({"changed":1})");
      EXPECT_EQ(status().state, workflow_state::waiting);
    }
    approve(7);
  }
  EXPECT_EQ(result(), 7);
  EXPECT_THAT(effects, ElementsAre("charge"));
}

TEST_P(workflow_resumption, says_if_it_has_no_operation_to_repeat) {
  code = [&](workflow& flow, const order&) {
    act(flow, "charge");
    if (is_broken) throw workflow_failed{"a mistake in the code"};
    return 1;
  };
  start();
  EXPECT_EQ(status().state, workflow_state::failed);
  is_broken = false;
  EXPECT_THAT(resume(), HasSubstr("none is repeated"));
  EXPECT_EQ(result(), 1);
}

TEST_P(workflow_resumption, ends_a_backoff_while_another_task_is_running) {
  code = [&](workflow& flow, const order&) {
    const auto flaky = [&] {
      if (is_broken) throw std::runtime_error{"not yet"};
      effects.emplace_back("flaky");
    };
    flow.parallel(step_task("slow", [] { return wait_for(1min); }),
                  step_task("flaky", flaky, {.delays = {.initial = 1min}}));
    return 1;
  };
  start();
  EXPECT_EQ(status().state, workflow_state::running);
  is_broken = false;
  EXPECT_EQ(resume(), R"({"changed":1})");
  cluster.advance(2s);
  EXPECT_THAT(effects, ElementsAre("flaky"));
}

INSTANTIATE_TEST_SUITE_P(partitions, workflow_resumption, testing::Values(0, 4));

}  // namespace
}  // namespace bank
