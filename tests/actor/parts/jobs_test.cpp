// SPDX-License-Identifier: BSD-3-Clause
// Goal: runners and workers execute the jobs that the job table assigns, and jobs survive failures, hangs and
// lost nodes.
// Method: the real runner, workers and job table of two nodes run in virtual time.
#include "../links/log_watch.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/part_metrics.hpp"
#include "bulwark/consensus/job_queue.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "post_office.hpp"
#include "virtual_nodes.hpp"

namespace bulwark::test {
namespace {

using namespace std::chrono_literals;
using post_office::parcel;
using testing::ElementsAre;
using testing::HasSubstr;
namespace jobs = consensus::jobs;

class jobs_test : public virtual_nodes<jobs::replicated_job_table> {
 protected:
  void start_node(std::uint32_t node) {
    const auto deliver = [this, node](const parcel& input, const job_attempt& attempt) {
      attempts.push_back(attempt.id + '@' + std::to_string(node));
      stop_tokens.push_back(attempt.stop);
      if (input.to == "nowhere") throw job_refused{"no such address"};
      if (attempt.number <= input.failures) throw std::runtime_error{"nobody at home"};
      return wait_for(input.takes).then([=, this]() -> caf::expected<std::string> {
        if (obeys_stop && attempt.stop.stop_requested()) return caf::make_error(caf::sec::runtime_error);
        return input.to + " by n" + std::to_string(node);
      });
    };
    start(node,
          consensus::jobs_child(ties(node), {worker_for<parcel>(deliver, rules),
                                             worker_for<post_office::sweep>([this](auto) { ++sweeps; })}));
  }
  void submit(const std::string& id, const parcel& input, const submit_options& options = {}) {
    ASSERT_EQ(await(queue.submit(id, input, options)).value, true);
  }
  testkit::reply<std::string> result(const std::string& id) { return await(queue.result<parcel>(id, 50s)); }

  job_options rules{.workers = 2, .tries = 3, .delays = {.initial = 1s, .jitter = 0}, .time_limit = 20s};
  job_queue queue{state};
  std::vector<std::string> attempts;
  std::vector<std::stop_token> stop_tokens;
  bool obeys_stop = false;
  int sweeps = 0;
};

TEST_F(jobs_test, one_that_is_submitted_twice_runs_once_and_its_result_can_be_awaited) {
  start_node(1);
  submit("j", {"Ada", 3s});
  EXPECT_EQ(await(queue.submit("j", parcel{"other"})).value, false);
  EXPECT_EQ(*await(queue.result<parcel>("j", 1s)).error, caf::sec::request_timeout);
  EXPECT_EQ(result("j").value, "Ada by n1");
  EXPECT_THAT(attempts, ElementsAre("j@1"));
  EXPECT_EQ(*result("never").error, job_error::no_such_job);
}

TEST_F(jobs_test, what_cannot_be_taken_is_refused_with_its_cause) {
  EXPECT_THAT(error_text(*await(queue.submit("", parcel{})).error), HasSubstr("expected 1 to 255"));
  EXPECT_THAT(error_text(*await(queue.submit("j", parcel{std::string(1 << 20, 'x')})).error),
              HasSubstr("at most 262144"));
  submit("j", {});
  EXPECT_THAT(error_text(*await(queue.submit("j", post_office::sweep{})).error), HasSubstr("another kind"));
  rules.tries = 0;
  EXPECT_THROW(start_node(1), std::invalid_argument);
}

TEST_F(jobs_test, tries_are_further_and_further_apart_and_then_it_is_put_aside) {
  start_node(1);
  submit("j", {.failures = 9});
  world.advance(2900ms);
  EXPECT_EQ(attempts.size(), 2u);
  EXPECT_THAT(error_text(*result("j").error),
              testing::AllOf(HasSubstr("put_aside"), HasSubstr("nobody at home")));
  EXPECT_EQ(attempts.size(), 3u);
  submit("k", {"nowhere"});
  EXPECT_THAT(error_text(*result("k").error), HasSubstr("no such address"));
  EXPECT_EQ(attempts.size(), 4u) << "that one at once";
}

TEST_F(jobs_test, each_node_takes_as_many_as_it_has_free_workers) {
  start_node(1);
  start_node(2);
  for (const auto* id : {"a", "b", "c", "d", "e"}) submit(id, {"Ada", 5s});
  world.advance(1s);
  EXPECT_EQ(attempts.size(), 4u);
  EXPECT_TRUE(result("e").value);
}

TEST_F(jobs_test, a_try_ends_with_its_time_or_its_worker) {
  start_node(1);
  submit("j", {"Ada", 1h});
  world.advance(22s);
  EXPECT_EQ(attempts.size(), 2u);
  for (const auto* worker : {"parcel-1", "parcel-2"}) testkit::kill(*trees[1] / "jobs" / worker);
  world.advance(3s);
  EXPECT_EQ(attempts.size(), 3u);
}

TEST_F(jobs_test, a_long_job_stays_where_it_is_until_its_node_falls_silent) {
  start_node(1);
  submit("j", {"Ada", 15s});
  world.advance(100ms);
  start_node(2);
  world.advance(10s);
  EXPECT_THAT(attempts, ElementsAre("j@1"));
  cut_off = {1};
  world.advance(6s);
  cut_off = {};
  EXPECT_EQ(result("j").value, "Ada by n2") << "n1 was done earlier, but too late";
  EXPECT_EQ(await(queue.counts()).value->kinds.at("parcel").so_far.done, 1u);
}

TEST_F(jobs_test, nothing_runs_twice_because_all_have_lost_the_board) {
  start_node(1);
  start_node(2);
  submit("j", {"Ada", 15s});
  world.advance(1s);
  cut_off = {1, 2};
  world.advance(1min);
  cut_off = {};
  EXPECT_TRUE(result("j").value);
  EXPECT_EQ(attempts.size(), 1u);
}

TEST_F(jobs_test, a_node_that_drains_finishes_what_it_has_and_takes_no_more) {
  start_node(1);
  submit("j", {"Ada", 1s});
  world.advance(100ms);
  draining = {1};
  submit("k", {"Bob"});
  world.advance(500ms);
  EXPECT_TRUE(holds_drain(1));
  world.advance(1s);
  EXPECT_FALSE(holds_drain(1));
  EXPECT_THAT(attempts, ElementsAre("j@1"));
}

TEST_F(jobs_test, a_node_that_stops_gives_its_jobs_back_without_using_up_a_try) {
  start_node(1);
  submit("j", {"Ada", 10s});
  world.advance(100ms);
  stop(1);
  const auto left = await(queue.find("j")).value.value();
  EXPECT_EQ(left.state, jobs::job_state::ready);
  EXPECT_EQ(left.tries, 0u);
}

TEST_F(jobs_test, runs_at_its_time_and_every_so_often) {
  start_node(1);
  start_node(2);
  await(queue.submit("s", post_office::sweep{}, {.after = 10s, .every = 2s}));
  world.advance(9900ms);
  EXPECT_EQ(sweeps, 0);
  world.advance(5s);
  EXPECT_EQ(sweeps, 3);
  await(queue.steer(jobs::order::cancel, "s"));
  world.advance(5s);
  EXPECT_EQ(sweeps, 3);
}

TEST_F(jobs_test, a_recurring_job_keeps_an_anchor_that_is_in_the_past) {
  world.advance(100s);
  start_node(1);
  const auto anchor_ms = consensus::time_of_day_ms(world.system()) - 23'000;
  const std::chrono::system_clock::time_point anchor{std::chrono::milliseconds{anchor_ms}};
  submit("at once", {}, {.at = anchor, .every = 10s});
  submit("delayed", {}, {.after = 8s, .at = anchor, .every = 10s});
  world.advance(1s);
  EXPECT_THAT(attempts, ElementsAre("at once@1"));
  EXPECT_EQ(await(queue.find("at once")).value->due_ms, anchor_ms + 30'000);
  EXPECT_EQ(await(queue.find("delayed")).value->due_ms, anchor_ms + 40'000);
}

TEST_F(jobs_test, a_listing_is_not_empty_while_jobs_match) {
  const auto crowded = std::make_shared<jobs::replicated_job_table>();
  for (int id = 0; id < 66'000; ++id) crowded->apply(jobs::submit{std::to_string(id), "parcel"});
  crowded->apply(jobs::submit{"last", "sweep"});
  const job_queue large{consensus::spawn_unreplicated(world.system(), crowded)};
  EXPECT_THAT(await(large.list({.kind = "sweep"})).value->jobs,
              ElementsAre(testing::Field(&jobs::job::id, "last")));
  EXPECT_EQ(await(large.list({.kind = "other"})).value->next, "");
}

TEST_F(jobs_test, an_attempt_gets_the_stop_signal_when_it_is_cancelled_or_times_out) {
  start_node(1);
  submit("cancelled", {"Ada", 1h});
  submit("slow", {"Bob", 1h});
  world.advance(5s);
  EXPECT_FALSE(stop_tokens.at(0).stop_requested());
  await(queue.steer(jobs::order::cancel, "cancelled"));
  submit("cancelled", {"the same id again"});
  world.advance(1100ms);
  EXPECT_TRUE(stop_tokens.at(0).stop_requested());
  EXPECT_FALSE(stop_tokens.at(1).stop_requested());
  world.advance(14200ms);
  EXPECT_TRUE(stop_tokens.at(1).stop_requested());
}

TEST_F(jobs_test, an_attempt_that_obeys_a_shutdown_ends_before_its_job_moves_and_does_not_count) {
  obeys_stop = true;
  rules.tries = 1;
  start_node(1);
  submit("j", {"Ada", 400ms});
  world.advance(100ms);
  start_node(2);
  ask_to_stop(trees.at(1)->root());
  world.advance(250ms);
  EXPECT_TRUE(stop_tokens.at(0).stop_requested());
  EXPECT_THAT(attempts, ElementsAre("j@1"));
  EXPECT_EQ(result("j").value, "Ada by n2");
}

TEST_F(jobs_test, failed_attempts_are_logged) {
  const log_watch log;
  auto kind = worker_for<post_office::sweep>([](auto) { throw std::runtime_error{"no broom"}; }, rules);
  kind.name = "logged";  // The log is limited for each kind, across tests.
  start(1, consensus::jobs_child(ties(1), {kind}));
  await(queue.submit_packed("j", kind.name, pack(post_office::sweep{}), {}));
  world.advance(10s);
  EXPECT_THAT(log->sorted_lines("no broom"),
              ElementsAre(HasSubstr("\"j\" of kind logged failed and will be retried (attempt 1 of 3)"),
                          HasSubstr("failed its last attempt (attempt 3 of 3)")));
}

TEST_F(jobs_test, due_jobs_that_no_node_can_run_are_reported_until_a_worker_is_deployed) {
  const auto warns = testing::Contains(testing::Field(&node_warning::text, HasSubstr("kind parcel are due")));
  rules.workers = 0;
  start_node(1);
  submit("j", {"Ada", 15s}, {.after = 20s, .every = 1s});
  world.advance(19s);
  EXPECT_THAT(process_warnings().all(), testing::Not(warns));
  world.advance(14s);
  EXPECT_THAT(process_warnings().all(), warns);

  rules.workers = 1;
  start_node(2);
  for (int second = 0; second < 30; ++second) {
    world.advance(1s);
    EXPECT_THAT(process_warnings().all(), testing::Not(warns));
  }
}

TEST_F(jobs_test, a_job_that_outlasts_a_restart_moves_only_after_its_process_must_have_exited) {
  rules.tries = 1;
  start_node(1);
  submit("j", {"Ada", 10s});
  world.advance(100ms);
  start_node(2);
  draining = {1};
  stop(1);
  world.advance(4s);
  EXPECT_THAT(attempts, ElementsAre("j@1"));
  EXPECT_EQ(result("j").value, "Ada by n2");
}

TEST_F(jobs_test, a_recurring_job_keeps_its_anchor_through_a_manual_run_and_a_new_definition) {
  start_node(1);
  const auto anchor_ms = consensus::time_of_day_ms(world.system()) + 10'000;
  const auto current = [this] { return await(queue.find("j")).value.value(); };
  submit("j", {"Ada"}, {.after = 10s, .every = 1h});
  await(queue.steer(jobs::order::retry, "j"));
  world.advance(1s);
  EXPECT_EQ(attempts.size(), 1u);
  EXPECT_EQ(current().due_ms, anchor_ms);
  world.advance(12s);
  EXPECT_EQ(await(queue.submit("j", parcel{"Bob"}, {.every = 20s})).value, false);
  EXPECT_EQ(current().due_ms, anchor_ms + 20'000);
  EXPECT_EQ(unpack<parcel>(current().input).to, "Bob");
  await(queue.submit("j", parcel{"Bob"}, {.after = 1s, .every = 20s, .moves_anchor = true}));
  EXPECT_EQ(current().due_ms, anchor_ms + 4000);
}

struct package {
  using answer = std::string;
  static constexpr std::string_view stable_name = "shipment";
  static constexpr std::array former_names{"parcel"};
  std::string to{};
};
BULWARK_FIELDS(package)

TEST_F(jobs_test, a_renamed_kind_runs_and_recognizes_the_jobs_of_its_former_name) {
  submit("old", {"Ada"});
  start(1, consensus::jobs_child(ties(1), {worker_for<package>([](const package& job) { return job.to; })}));
  EXPECT_EQ(await(queue.submit("old", package{"Ada"})).value, false);
  EXPECT_EQ(await(queue.result<package>("old", 5s)).value, "Ada");
  await(queue.submit("new", package{}));
  EXPECT_EQ(await(queue.find("new")).value->kind, "shipment");
}

TEST_F(jobs_test, metrics_and_status_show_a_backlog_that_nears_its_limit) {
  start(1, consensus::jobs_child(ties(1), {}, {}, {.bytes_max = 1200}));
  world.advance(1s);
  submit("a", {});
  submit("b", {});
  EXPECT_EQ(*await(queue.submit("c", parcel{})).error, service_error::overloaded);
  world.advance(5s);
  std::map<std::string, double> values;
  for (const auto& sample : part_metrics()) values[sample.name] = sample.value;
  EXPECT_EQ(values["bulwark_jobs_queued"], 2);
  EXPECT_NEAR(values["bulwark_jobs_oldest_age_seconds"], 5, 1.1);
  EXPECT_THAT(process_warnings().all(),
              testing::Contains(testing::Field(&node_warning::about, "job-capacity")));
}

}  // namespace
}  // namespace bulwark::test
