// SPDX-License-Identifier: BSD-3-Clause
// Goal: the future of a job or a step can do what its function can, although it runs after that has returned.
// Method: callbacks of then() stand for coroutines, which take the same path but need another compiler.
#include "bulwark/bulwark.hpp"
#include "web_cluster.hpp"

namespace late {
struct charge {
  using answer = std::string;
};
}  // namespace late
BULWARK_MESSAGES(late, 2920, charge)

namespace late {

using namespace bulwark;
using namespace std::chrono_literals;
using std::string;
using testing::HasSubstr;

/// The first attempt may be repeated, and the second may not.
template <class Refusal>
later<string> fail_later(int& attempts) {
  return wait_for(10ms).then([&attempts]() -> string {
    if (++attempts == 1) throw std::runtime_error{"the bank is away"};
    throw Refusal{"the card is declined"};
  });
}

TEST(late_exceptions, a_job_is_refused_and_its_worker_does_not_crash) {
  int attempts = 0;
  const auto work = [&](const charge&) { return fail_later<job_refused>(attempts); };
  testkit::test_cluster cluster{1, {.parts = {durable_jobs({worker_for<charge>(work)})}}};
  const auto node = cluster.node(1);
  const job_queue jobs{node.services()};
  node.await(jobs.submit("a", charge{}));
  EXPECT_THAT(error_sentence(node.try_await(jobs.result<charge>("a", 30s)).error()),
              HasSubstr("is declined"));
  EXPECT_EQ(attempts, 2);
  EXPECT_THAT(cluster.timeline(), testing::Not(HasSubstr("charge-")));
}

TEST(late_exceptions, a_step_knows_its_idempotency_key_and_fails_for_good) {
  int attempts = 0;
  const auto run = [&](workflow& flow, const charge&) {
    const auto key =
        flow.step("key", [&] { return wait_for(10ms).then([&] { return flow.idempotency_key(); }); });
    try {
      return flow.step("charge", [&] { return fail_later<workflow_failed>(attempts); });
    } catch (const step_failed& failure) {
      return std::to_string(key.size()) + ' ' + failure.reason;
    }
  };
  testkit::test_cluster cluster{1,
                                {.parts = {transactions(), durable_workflows({workflow_for<charge>(run)})}}};
  const auto node = cluster.node(1);
  const workflow_client workflows{node.services()};
  node.await(workflows.start("a", charge{}));
  EXPECT_EQ(node.await(workflows.result<charge>("a", 30s)), "32 the card is declined");
  EXPECT_EQ(attempts, 2);
}

}  // namespace late
