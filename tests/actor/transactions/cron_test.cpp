// SPDX-License-Identifier: BSD-3-Clause
// Goal: cron expressions give the right times, also when clocks change, and schedules apply their policies.
#include "bank_cluster.hpp"
#include "parts/schedules/schedule_plan.hpp"

namespace bank {
namespace {

using scheduling::cron;

std::vector<std::string> times_after(const cron& times, const std::string& start, std::size_t count) {
  cctz::time_point<cctz::seconds> parsed;
  EXPECT_TRUE(cctz::parse("%Y-%m-%dT%H:%M", start, cctz::utc_time_zone(), &parsed));
  std::vector<std::string> texts;
  for (auto time = parsed.time_since_epoch().count(); texts.size() < count;) {
    time = times.next_after(time);
    texts.push_back(times.local_text(time));
  }
  return texts;
}

TEST(cron, fields) {
  const auto next = [](const char* expression) {
    return times_after({expression, "UTC"}, "2030-01-01T00:00", 1)[0].substr(0, 19);
  };
  EXPECT_EQ(next("*/15 * * * * *"), "2030-01-01T00:00:15");
  EXPECT_EQ(next("5,10-20/5\t9 * * SAT-sun\n"), "2030-01-05T09:05:00");
  EXPECT_EQ(next("0 0 * * 7"), next("@weekly"));
  EXPECT_EQ(next("0 0 29 feb *"), "2032-02-29T00:00:00");
  EXPECT_EQ(next("0 0 13 * fri"), "2030-01-04T00:00:00");
  for (const auto* wrong :
       {"", "* * * *", "60 * * * *", "*/0 * * * *", "1,,2 * * * *", "0 0 30 2 *", "@reboot", "? * * * *",
        "0 0 1W * *", "0 0 L-31 * *", "0 0 * * L", "0 0 * * mon#6", "0 0 * * mond", "0 0 L-30 feb *"})
    EXPECT_THROW(cron(wrong, "UTC"), std::invalid_argument) << wrong;
  for (const auto* wrong : {"", "Europe/Atlantis", "localtime", "/etc/localtime", "europe", "posixrules"})
    EXPECT_THROW(cron("@daily", wrong), std::invalid_argument) << wrong;
}

TEST(cron, last_days_numbered_weekdays_full_names_and_wrapping_ranges) {
  const auto next = [](const char* expression) {
    auto times = times_after({expression, "UTC"}, "2032-01-01T00:00", 4);
    for (auto& time : times) time = time.substr(5, 8);
    return times;
  };
  EXPECT_THAT(next("0 9 L * ?"), ElementsAre("01-31T09", "02-29T09", "03-31T09", "04-30T09"));
  EXPECT_THAT(next("0 9 15,L-2 * *"), ElementsAre("01-15T09", "01-29T09", "02-15T09", "02-27T09"));
  EXPECT_THAT(next("0 9 ? * 5L"), ElementsAre("01-30T09", "02-27T09", "03-26T09", "04-30T09"));
  EXPECT_THAT(next("0 9 ? * Sunday#1,mon#5"), ElementsAre("01-04T09", "02-01T09", "03-07T09", "03-29T09"));
  EXPECT_EQ(next("0 9 * * 7L"), next("0 9 * * sunL"));
  EXPECT_THAT(next("0 9 1 November-February *"), ElementsAre("01-01T09", "02-01T09", "11-01T09", "12-01T09"));
  EXPECT_THAT(next("0 21-3/3 * * *"), ElementsAre("01-01T03", "01-01T21", "01-02T00", "01-02T03"));
  EXPECT_THAT(next("0 9 * * fri-tue/2"), ElementsAre("01-02T09", "01-04T09", "01-06T09", "01-09T09"));
  EXPECT_EQ(next("0 9 * * 7-2"), next("0 9 * * sun-tuesday"));
}

TEST(cron, zones_have_any_letter_case) {
  const auto noon_in = [](const char* zone) {
    return times_after({"0 12 * * *", zone}, "2030-01-01T00:00", 1)[0];
  };
  EXPECT_EQ(noon_in("america/argentina/BUENOS_AIRES"), "2030-01-01T12:00:00-03:00");
  EXPECT_EQ(noon_in("utc"), "2030-01-01T12:00:00+00:00");
}

TEST(cron, fixed_hours_fire_once_when_clocks_change) {
  const cron nightly{"30 2 * * *", "Europe/Berlin"};
  EXPECT_THAT(times_after(nightly, "2030-03-30T12:00", 2),
              ElementsAre("2030-03-31T03:00:00+02:00", "2030-04-01T02:30:00+02:00"));
  EXPECT_THAT(times_after(nightly, "2030-10-26T12:00", 2),
              ElementsAre("2030-10-27T02:30:00+02:00", "2030-10-28T02:30:00+01:00"));
  EXPECT_THAT(times_after(nightly, "2030-10-27T01:10", 1), ElementsAre("2030-10-28T02:30:00+01:00"));
  EXPECT_THAT(times_after(nightly, "2060-07-01T12:00", 1), ElementsAre("2060-07-02T02:30:00+02:00"));
}

TEST(cron, wildcard_hours_keep_their_interval_all_year) {
  for (const auto* zone : {"Europe/Berlin", "America/Santiago", "Australia/Lord_Howe", "Asia/Kathmandu"}) {
    const cron often{"*/15 * * * *", zone};
    for (std::int64_t time = 1'893'456'000; time < 1'925'000'000; time += 900)
      ASSERT_EQ(often.next_after(time), time + 900) << often.local_text(time);
  }
}

/// Runs an hourly schedule from the minute `back_at` to 330, and returns the hours that it fires.
std::vector<std::int64_t> fired_hours(const schedule_options& options, std::int64_t back_at,
                                      std::int64_t run_minutes) {
  const cron hourly{"@hourly", "UTC"};
  scheduling::schedule_record record;
  adopt_definition(record, hourly, 0);
  std::vector<std::int64_t> hours;
  for (std::int64_t minute = back_at, busy_until = 0; minute < 330; ++minute) {
    if (const auto time = decide_schedule(record, hourly, options, 60 * minute, minute < busy_until).fire) {
      hours.push_back(*time / 3600);
      busy_until = minute + run_minutes;
    }
  }
  return hours;
}

TEST(schedule_plan, missed_and_overlapping_times) {
  EXPECT_THAT(fired_hours({.missed = missed_runs::skip}, 190, 5), ElementsAre(4, 5));
  EXPECT_THAT(fired_hours({.missed = missed_runs::skip, .grace = 15min}, 190, 5), ElementsAre(3, 4, 5));
  EXPECT_THAT(fired_hours({}, 190, 5), ElementsAre(3, 4, 5));
  EXPECT_THAT(fired_hours({.missed = missed_runs::run_all}, 190, 5), ElementsAre(1, 2, 3, 4, 5));
  EXPECT_THAT(fired_hours({}, 0, 70), ElementsAre(1, 3, 5));
  EXPECT_THAT(fired_hours({.overlap = overlapping_runs::wait}, 0, 70), ElementsAre(1, 2, 3, 4));
  EXPECT_THAT(fired_hours({.overlap = overlapping_runs::allow}, 0, 70), ElementsAre(1, 2, 3, 4, 5));
}

/// Returns the times that fire in ten minutes, if each run takes longer than the period of a minute.
std::vector<std::int64_t> minutes_with_slow_runs(scheduling::schedule_record& record,
                                                 std::int64_t first_minute) {
  const cron minutely{"* * * * *", "UTC"};
  std::vector<std::int64_t> minutes;
  std::int64_t busy_until = 0;
  for (auto now = 60 * first_minute; now < 60 * (first_minute + 10); ++now) {
    const auto time =
        decide_schedule(record, minutely, {.grace = std::chrono::minutes{5}}, now, now < busy_until).fire;
    if (!time) continue;
    minutes.push_back(*time / 60);
    busy_until = now + 70;
  }
  return minutes;
}

TEST(schedule_plan, slow_runs_skip_times_again_after_an_outage_and_leave_room_for_a_backfill) {
  scheduling::schedule_record record{.next = 6000};
  EXPECT_THAT(minutes_with_slow_runs(record, 101), ElementsAre(100, 101, 104, 106, 108, 110));
  record = {.next = 6000, .backfill_after = 0, .backfill_until = 120};
  EXPECT_THAT(minutes_with_slow_runs(record, 100), ElementsAre(100, 1, 102, 2, 104, 106, 108));
}

TEST(schedule_plan, missed_times_wait_for_a_run_that_the_outage_has_interrupted) {
  const auto fired_after_outage = [](missed_runs missed) {
    const cron hourly{"@hourly", "UTC"};
    scheduling::schedule_record record;
    adopt_definition(record, hourly, 0);
    EXPECT_TRUE(decide_schedule(record, hourly, {missed}, 3600, false).fire);
    std::vector<std::int64_t> hours;
    for (std::int64_t minute = 250; minute < 260; ++minute)
      if (const auto time = decide_schedule(record, hourly, {missed}, 60 * minute, minute < 252).fire)
        hours.push_back(*time / 3600);
    return hours;
  };
  EXPECT_THAT(fired_after_outage(missed_runs::run_all), ElementsAre(2, 3, 4));
  EXPECT_THAT(fired_after_outage(missed_runs::run_latest), ElementsAre(4));
  EXPECT_THAT(fired_after_outage(missed_runs::skip), IsEmpty());
}

TEST(schedule_plan, a_new_definition_keeps_a_due_time_only_if_it_has_it) {
  scheduling::schedule_record record{.next = 3600};
  adopt_definition(record, {"*/30 * * * *", "UTC"}, 3610);
  EXPECT_EQ(record.next, 3600);
  adopt_definition(record, {"10 * * * *", "UTC"}, 3610);
  EXPECT_EQ(record.next, 4200);
}

}  // namespace
}  // namespace bank
