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

TEST(schedules, each_time_fires_once_under_faults) {
  explore({.seeds = sized(3u, 40u)}, [] {
    const schedule tick{"tick",
                        "10-19 0 * * * *",
                        "UTC",
                        scheduled_job(receipt{}),
                        {missed_runs::run_all, overlapping_runs::allow}};
    test_cluster cluster{3, with_schedules({tick})};
    cluster.advance(8s - cluster.elapsed());
    cluster.under_faults([&] { cluster.advance(12s); });
    cluster.advance(12s);
    EXPECT_EQ(job_ids(cluster).size(), 10u);
    EXPECT_EQ(ask_admin(cluster, "schedule")["schedules"][0]["fired"], 10);
  });
}

TEST(schedules, the_latest_missed_time_runs_after_downtime) {
  test_cluster cluster{
      1, with_schedules({{"nightly", "30 2 * * *", "Europe/Berlin", scheduled_job(receipt{})}})};
  cluster.advance(3s);
  cluster.kill(1);
  cluster.advance(72h);
  cluster.recover();
  cluster.advance(3s);
  EXPECT_THAT(job_ids(cluster), ElementsAre("nightly@2030-01-03T01:30:00Z"));
  EXPECT_EQ(ask_admin(cluster, "schedule")["schedules"][0]["next"], "2030-01-04T02:30:00+01:00");
}

TEST(schedules, a_time_is_skipped_while_the_last_workflow_runs) {
  std::vector<int> seconds;
  const auto slow = [&](workflow& flow, const order& input) {
    flow.step("note", [&] { seconds.push_back(input.number); });
    flow.sleep(7s);
    return 0;
  };
  const auto make_input = [](std::chrono::sys_seconds time) {
    return order{static_cast<int>(time.time_since_epoch().count() % 60)};
  };
  test_cluster cluster{3,
                       with_schedules({{"slow", "5-25/5 * * * * *", "UTC", scheduled_workflow(make_input)}},
                                      workflow_application(slow))};
  cluster.advance(30s);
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

TEST(schedules, an_invalid_one_stops_the_start) {
  const auto expect_error = [](const schedule& declared, const char* text) {
    EXPECT_THAT([&] { test_cluster(1, with_schedules({declared})); },
                testing::ThrowsMessage<test_cluster_error>(HasSubstr(text)));
  };
  expect_error({"tick", "0 24 * * *", "UTC", scheduled_job(receipt{})},
               R"(the schedule "tick" is invalid: the hour is "24"; expected 0 to 23)");
  expect_error({"tick", "@daily", "UTC", scheduled_workflow(order{})}, "add durable_workflows()");
}

}  // namespace
}  // namespace bank
