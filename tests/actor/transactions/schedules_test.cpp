// SPDX-License-Identifier: BSD-3-Clause
// Goal: each time of a schedule fires once per cluster, through faults, downtime and deploys.
#include "bulwark/parts/schedules.hpp"
#include "bank_cluster.hpp"

namespace bank {
namespace {

application with_schedules(const std::vector<schedule>& declared, application app = bank_application()) {
  app.parts.push_back(schedules(declared));
  return app;
}

std::vector<std::string> fired_times(test_cluster& cluster) {
  auto ids = job_ids(cluster);
  for (auto& id : ids) id = id.substr(id.size() - 6, 5);
  return ids;
}

using schedule_rules = with_partitions;

TEST_P(schedule_rules, each_time_fires_once_under_faults) {
  explore({.seeds = sized(2u, 20u)}, [] {
    const schedule tick{"tick",
                        "10-19 0 * * * *",
                        "UTC",
                        scheduled_job(receipt{}),
                        {missed_runs::run_all, overlapping_runs::allow}};
    skewed_cluster cluster{with_schedules({tick}), {.partitions = GetParam()}};
    cluster.advance(8s - cluster.elapsed());
    cluster.under_faults([&] { cluster.advance(12s); }, short_or_long_faults());
    cluster.advance(12s);
    EXPECT_EQ(job_ids(cluster).size(), 10u);
    EXPECT_EQ(ask_admin(cluster, "schedule")["schedules"][0]["fired"], 10);
  });
}

TEST_P(schedule_rules, the_latest_missed_time_runs_after_downtime) {
  test_cluster cluster{3,
                       with_schedules({{"nightly", "30 2 * * *", "Europe/Berlin", scheduled_job(receipt{})}}),
                       {.partitions = GetParam()}};
  cluster.advance(3s);
  for (const auto node : cluster.nodes()) cluster.kill(node);
  cluster.advance(72h);
  cluster.recover();
  cluster.advance(3s);
  EXPECT_THAT(job_ids(cluster), ElementsAre("nightly@2030-01-03T01:30:00Z"));
  EXPECT_EQ(ask_admin(cluster, "schedule")["schedules"][0]["next"], "2030-01-04T02:30:00+01:00");
}

TEST_P(schedule_rules, a_time_is_skipped_while_the_last_workflow_runs) {
  std::vector<int> seconds;
  const auto slow = [&](workflow& flow, const order& input) {
    flow.step("note", [&] { seconds.push_back(input.number); });
    flow.sleep(7s);
    return 0;
  };
  const auto make_input = [](std::chrono::sys_seconds time) {
    return order{static_cast<int>(time.time_since_epoch().count() % 60)};
  };
  skewed_cluster cluster{with_schedules({{"slow", "5-25/5 * * * * *", "UTC", scheduled_workflow(make_input)}},
                                        workflow_application(slow)),
                         {.partitions = GetParam()}};
  cluster.advance(30s - cluster.elapsed());
  EXPECT_THAT(seconds, ElementsAre(5, 15, 25));
}

TEST(schedules, deploys_add_change_and_remove_them) {
  test_cluster cluster{3, bank_application()};
  const auto deploy_and_run = [&](const std::vector<schedule>& declared, duration until) {
    cluster.rolling_upgrade(with_schedules(declared));
    cluster.advance(until - cluster.elapsed());
  };
  deploy_and_run({{"tick", "20,50 * * * * *", "UTC", scheduled_job(receipt{})}}, 21s);
  deploy_and_run({{"tick", "15,45 * * * * *", "UTC", scheduled_job(receipt{})}}, 52s);
  deploy_and_run({}, 140s);
  deploy_and_run({{"tick", "15,45 * * * * *", "UTC", scheduled_job(receipt{})}}, 170s);
  EXPECT_THAT(fired_times(cluster), ElementsAre("00:20", "00:45", "02:45"));
}

TEST_P(schedule_rules, a_pause_skips_times_and_outlives_restarts) {
  skewed_cluster cluster{with_schedules({{"tick", "*/10 * * * * *", "UTC", scheduled_job(receipt{})}}),
                         {.partitions = GetParam()}};
  const auto steer = [&](const char* action) {
    return ask_admin(cluster, "schedule", {{"action", action}, {"name", "tick"}});
  };
  cluster.advance(12s - cluster.elapsed());
  EXPECT_EQ(steer("pause")["changed"], 1);
  EXPECT_EQ(steer("pause")["changed"], 0);
  cluster.restart(cluster.host_of("bulwark.schedules", "tick"));
  cluster.advance(25500ms - cluster.elapsed());
  EXPECT_EQ(steer("run")["id"], "tick@2030-01-01T00:00:25Z");
  EXPECT_EQ(ask_admin(cluster, "schedule")["schedules"][0]["state"], "paused");
  cluster.advance(33s - cluster.elapsed());
  EXPECT_EQ(steer("resume")["changed"], 1);
  cluster.advance(9s);
  EXPECT_THAT(fired_times(cluster), ElementsAre("00:10", "00:25", "00:40"));
  EXPECT_THAT(ask_admin(cluster, "schedule", {{"action", "run"}, {"name", "tock"}}).dump(),
              HasSubstr("no schedule"));
}

int second_of(std::chrono::sys_seconds time) {
  return static_cast<int>(time.time_since_epoch().count() % 60);
}

TEST_P(schedule_rules, a_forced_run_does_not_hide_an_unfinished_one) {
  std::vector<int> seconds;
  const auto first_is_slow = [&](workflow& flow, const order& input) {
    flow.step("note", [&] { seconds.push_back(input.number); });
    if (input.number == 10) flow.sleep(25s);
    return 0;
  };
  const auto action =
      scheduled_workflow([](std::chrono::sys_seconds time) { return order{second_of(time)}; });
  skewed_cluster cluster{
      with_schedules({{"tick", "*/10 * * * * *", "UTC", action}}, workflow_application(first_is_slow)),
      {.partitions = GetParam()}};
  const auto force = [&] {
    return ask_admin(cluster, "schedule", {{"action", "run"}, {"name", "tick"}, {"is_forced", true}}).dump();
  };
  cluster.advance(13200ms - cluster.elapsed());
  EXPECT_THAT(force(), HasSubstr("00:00:13Z"));
  EXPECT_THAT(force(), HasSubstr("has just been started"));
  cluster.advance(30s);
  EXPECT_THAT(seconds, ElementsAre(10, 13, 40));
}

TEST_P(schedule_rules, an_input_that_cannot_be_created_is_reported_and_tried_again) {
  bool is_broken = true;
  const auto action = scheduled_job([&](std::chrono::sys_seconds) {
    if (is_broken) throw std::runtime_error{"no input"};
    return receipt{};
  });
  skewed_cluster cluster{with_schedules({{"tick", "10 * * * * *", "UTC", action}}),
                         {.partitions = GetParam()}};
  cluster.advance(18s - cluster.elapsed());
  EXPECT_THAT(warnings_of(cluster.node(1)),
              HasSubstr("\"tick\" cannot create the input of its run: no input"));
  EXPECT_EQ(ask_admin(cluster, "schedule")["schedules"][0]["problem"], "no input");
  is_broken = false;
  cluster.advance(10s);
  EXPECT_THAT(fired_times(cluster), ElementsAre("00:10"));
  EXPECT_THAT(warnings_of(cluster.node(1)), testing::Not(HasSubstr("tick")));
}

TEST_P(schedule_rules, a_schedule_whose_run_cannot_be_stored_still_takes_commands) {
  const auto large = [](workflow& flow, const order&) {
    return static_cast<int>(flow.step("large", [] { return std::string(30'000, 'x'); }).size());
  };
  auto app = bank_application();
  app.parts.push_back(durable_workflows({workflow_for<order>(large)}, {.bytes_max = 20'000}));
  skewed_cluster cluster{with_schedules({{"tick", "* * * * * *", "UTC", scheduled_workflow(order{})}}, app),
                         {.partitions = GetParam()}};
  cluster.advance(15s);
  EXPECT_FALSE(ask_admin(cluster, "transaction")["outboxes"].empty());
  EXPECT_EQ(ask_admin(cluster, "schedule", {{"action", "pause"}, {"name", "tick"}})["changed"], 1);
  EXPECT_EQ(ask_admin(cluster, "schedule")["schedules"][0]["state"], "paused");
}

TEST_P(schedule_rules, a_backfill_runs_past_times_in_order_and_displaces_no_regular_time) {
  std::vector<int> minutes;
  const auto slow = [&](workflow& flow, const order& input) {
    flow.step("note", [&] { minutes.push_back(input.number); });
    flow.sleep(4s);
    return 0;
  };
  const auto make_input = [](std::chrono::sys_seconds time) {
    return order{static_cast<int>(time.time_since_epoch().count() / 60 % 60)};
  };
  skewed_cluster cluster{with_schedules({{"slow", "12 * * * * *", "UTC", scheduled_workflow(make_input)}},
                                        workflow_application(slow)),
                         {.partitions = GetParam()}};
  const auto backfill = [&](const char* from, const char* to, bool is_confirmed) {
    return ask_admin(cluster, "schedule",
                     {{"action", "backfill"},
                      {"name", "slow"},
                      {"from", from},
                      {"to", to},
                      {"is_confirmed", is_confirmed}})
        .dump();
  };
  const auto *const from = "2029-12-31T23:56:12Z", *const to = "2029-12-31T23:58:12Z";
  cluster.advance(5s - cluster.elapsed());
  EXPECT_EQ(backfill(from, to, false), R"({"changed":0,"selected":3})");
  EXPECT_THAT(backfill(from, "2031-01-01T00:00:00Z", true), HasSubstr("a time that has passed"));
  EXPECT_THAT(backfill("2029-01-01T00:00:00Z", to, true), HasSubstr("more than 10000"));
  EXPECT_EQ(backfill(from, to, true), R"({"changed":1,"selected":3})");
  cluster.advance(1s);
  EXPECT_THAT(backfill(from, to, true), HasSubstr("in progress"));
  EXPECT_THAT(ask_admin(cluster, "schedule", {{"action", "run"}, {"name", "slow"}}).dump(),
              HasSubstr("is unfinished"));
  cluster.advance(25s);
  EXPECT_THAT(minutes, ElementsAre(56, 57, 0, 58));
  EXPECT_EQ(ask_admin(cluster, "schedule")["schedules"][0]["backfills_until"], nullptr);
}

TEST(schedules, an_invalid_one_stops_the_start) {
  const auto expect_error = [](const schedule& declared, const char* text) {
    EXPECT_THAT([&] { test_cluster(1, with_schedules({declared})); },
                testing::ThrowsMessage<test_cluster_error>(HasSubstr(text)));
  };
  expect_error({"tick", "0 24 * * *", "UTC", scheduled_job(receipt{})},
               R"(the schedule "tick" is invalid: the hour is "24"; expected 0 to 23)");
  expect_error({"tick", "@daily", "UTC", scheduled_workflow(order{})}, "add durable_workflows()");
}

INSTANTIATE_TEST_SUITE_P(partitions, schedule_rules, testing::Values(0, 4));

}  // namespace
}  // namespace bank
