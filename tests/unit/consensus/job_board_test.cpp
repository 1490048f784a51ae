// SPDX-License-Identifier: BSD-3-Clause
// Goal: a job completes once and is never forgotten before that, whichever messages are repeated, delayed or
// lost.
// Method: examples check single rules. Random histories compare a table with a copy that is restored at each
// step.
#include "bulwark/consensus/core/job_table.hpp"

#include <gmock/gmock.h>

#include <set>

#include "bulwark/actors/core/random.hpp"
#include "tier.hpp"

namespace bulwark::consensus::jobs {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

std::vector<std::string> ids_of(const std::vector<job>& entries) {
  std::vector<std::string> ids;
  ids.reserve(entries.size());
  for (const auto& entry : entries) ids.push_back(entry.id);
  return ids;
}

report report_for(const job& entry, attempt_outcome result, std::int64_t for_ms = 1000) {
  return {entry.id, entry.token, result, {}, "", for_ms};
}

class job_board_test : public testing::Test {
 protected:
  admission add(const std::string& id, std::int64_t due_ms = 0, std::int32_t priority = 0,
                std::int64_t every_ms = 0) {
    return table.apply(submit{id, "mail", {}, now, due_ms, every_ms, priority}).how;
  }
  std::vector<job> fetch(holder& runner, std::uint32_t count, std::vector<report> reports = {},
                         std::vector<holder> silent = {}) {
    ++runner.turn;
    return table
        .apply(
            exchange{runner, now, std::move(reports), {{"mail", count, 2, running_max}}, std::move(silent)})
        .jobs;
  }
  kind_counts mail() { return table.answer(count{}).kinds["mail"]; }
  job job_of(const std::string& id) { return table.answer(find{id}).jobs.at(0); }

  job_table table;
  std::int64_t now = 0;
  std::uint32_t running_max = 0;
  holder a{1, 1}, b{2, 2};
};

TEST_F(job_board_test, an_id_is_one_job_until_that_is_forgotten) {
  EXPECT_EQ(add("j"), admission::taken);
  EXPECT_EQ(add("j"), admission::known);
  EXPECT_EQ(table.apply(submit{"j", "other"}).how, admission::of_another_kind);
  EXPECT_EQ(add(""), admission::invalid);
  fetch(a, 0, {report_for(fetch(a, 9).at(0), attempt_outcome::succeeded)});
  now = 999;
  fetch(a, 0);
  EXPECT_EQ(add("j"), admission::known);
  now = 1000;
  fetch(a, 0);
  EXPECT_EQ(add("j"), admission::taken);
}

TEST_F(job_board_test, of_those_that_are_due_the_highest_priority_goes_first_and_then_the_oldest) {
  add("z");
  add("y");
  add("urgent", 0, 5);
  add("tomorrow", 100, 9);
  EXPECT_THAT(ids_of(fetch(a, 1)), ElementsAre("urgent"));
  EXPECT_THAT(ids_of(fetch(a, 1)), ElementsAre("z"));
  now = 100;
  EXPECT_THAT(ids_of(fetch(a, 1)), ElementsAre("tomorrow"));
}

TEST_F(job_board_test, an_exchange_that_is_repeated_gives_the_same_jobs_and_no_more) {
  add("1");
  add("2");
  add("3");
  fetch(a, 1);
  const auto first = fetch(a, 1);
  --a.turn;
  EXPECT_EQ(ids_of(fetch(a, 1)), ids_of(first));
  EXPECT_EQ(mail().running, 2u);
}

TEST_F(job_board_test, a_late_worker_cannot_overwrite_a_newer_one) {
  add("j");
  const auto old = fetch(a, 1).at(0);
  const auto newer = fetch(b, 1, {}, {a}).at(0);
  EXPECT_GT(newer.token, old.token);
  EXPECT_TRUE(table.apply(exchange{{a.id, a.node, a.turn + 1}}).is_dismissed);
  holder restarted{3, 1};
  fetch(restarted, 0, {report_for(old, attempt_outcome::succeeded)});
  EXPECT_EQ(job_of("j").state, job_state::running);
  EXPECT_EQ(mail().so_far.late, 1u);
}

TEST_F(job_board_test, a_runner_that_has_spoken_since_is_not_dismissed) {
  add("j");
  fetch(a, 1);
  const auto as_seen = a;
  fetch(a, 0);
  EXPECT_THAT(fetch(b, 1, {}, {as_seen}), IsEmpty());
}

TEST_F(job_board_test, it_waits_between_tries_is_put_aside_after_the_last_and_runs_again_on_request) {
  add("j");
  EXPECT_THAT(fetch(a, 1, {report_for(fetch(a, 1).at(0), attempt_outcome::failed, 50)}), IsEmpty());
  now = 50;
  fetch(a, 0, {report_for(fetch(a, 1).at(0), attempt_outcome::failed, 0)});
  EXPECT_EQ(mail().put_aside, 1u);
  EXPECT_EQ(table.apply(steer{order::retry_all, "mail", now}), 1u);
  EXPECT_EQ(fetch(a, 1).at(0).tries, 1u);
}

TEST_F(job_board_test, a_try_counts_if_its_runner_dies_and_not_if_that_leaves) {
  add("j");
  fetch(a, 1);
  ++a.turn;
  table.apply(exchange{.runner = a, .leaves = true});
  EXPECT_EQ(fetch(b, 1).at(0).tries, 1u);
  holder c{3, 3}, d{4, 4};
  EXPECT_EQ(fetch(c, 1, {}, {b}).at(0).tries, 2u);
  fetch(d, 1, {}, {c});
  EXPECT_EQ(job_of("j").state, job_state::put_aside) << "it may be what kills the nodes";
}

TEST_F(job_board_test, a_limit_holds_for_all_nodes_together_and_a_pause_for_its_kind) {
  add("1");
  add("2");
  add("3");
  add("4");
  running_max = 3;
  EXPECT_EQ(fetch(a, 2).size(), 2u);
  EXPECT_EQ(fetch(b, 2).size(), 1u);
  running_max = 0;
  table.apply(steer{order::pause, "mail"});
  EXPECT_FALSE(table.answer(look{now, {{"mail", 1}}}).has_work);
  EXPECT_THAT(fetch(b, 2), IsEmpty());
  table.apply(steer{order::resume, "mail"});
  EXPECT_TRUE(table.answer(look{now, {{"mail", 1}}}).has_work);
}

TEST_F(job_board_test, one_that_recurs_keeps_its_beat_and_leaves_out_what_it_missed) {
  add("j", 10, 0, 100);
  now = 10;
  const auto first = fetch(a, 1).at(0);
  now = 350;
  EXPECT_THAT(fetch(a, 1, {report_for(first, attempt_outcome::failed_for_good)}), IsEmpty());
  EXPECT_EQ(job_of("j").due_ms, 410);
  EXPECT_EQ(table.apply(steer{order::cancel, "j"}), 1u);
  EXPECT_THAT(table.answer(list{}).jobs, IsEmpty());
}

TEST_F(job_board_test, only_jobs_that_are_done_make_room) {
  table = job_table{2 * (job_table::overhead_bytes + 1)};
  add("1");
  add("2");
  EXPECT_EQ(add("3"), admission::full);
  fetch(a, 0, {report_for(fetch(a, 1).at(0), attempt_outcome::succeeded)});
  EXPECT_EQ(add("3"), admission::taken);
  const auto page = table.answer(list{.count_max = 1});
  EXPECT_THAT(ids_of(page.jobs), ElementsAre("2"));
  EXPECT_THAT(ids_of(table.answer(list{.after = page.next}).jobs), ElementsAre("3"));
}

/// The runners have skewed clocks and evict each other at random. Their exchanges arrive twice, late or
/// never.
TEST(job_board_histories, count_each_job_once_and_are_the_same_after_a_restore) {
  for (std::uint64_t seed = 0; seed < test::sized(25u, 100u); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    random_stream random{seed};
    job_table table;
    std::vector<holder> runners{{1, 1}, {2, 2}, {3, 3}};
    std::vector<exchange> sent;
    std::vector<job> attempts;
    std::set<std::string> ids;
    for (std::int64_t step = 0; step < 400; ++step) {
      const auto now = step * 10 + static_cast<std::int64_t>(random.below(500));
      if (const auto id = std::to_string(random.below(40)); step < 150) {
        ids.insert(id);
        table.apply(submit{id, "mail", {}, now, now + static_cast<std::int64_t>(random.below(2)) * 99});
      }
      auto& runner = runners[random.below(3)];
      ++runner.turn;
      exchange request{runner, now, {}, {{"mail", 3, 1000}}};
      for (int left = 4; left > 0 && !attempts.empty(); --left) {
        const auto& entry =
            attempts[attempts.size() - 1 - random.below(std::min<std::size_t>(attempts.size(), 9))];
        request.reports.push_back(random.below(3) ? report_for(entry, attempt_outcome::succeeded, 1'000'000)
                                                  : report_for(entry, attempt_outcome::failed, 20));
      }
      if (random.below(9) == 0) request.silent = table.answer(look{}).busy;
      sent.push_back(request);
      for (const auto& delivered : {request, sent[random.below(sent.size())]}) {
        job_table restored;
        restored.kept = table.kept;
        const auto reply = table.apply(delivered);
        ASSERT_EQ(ids_of(restored.apply(delivered).jobs), ids_of(reply.jobs));
        attempts.insert(attempts.end(), reply.jobs.begin(), reply.jobs.end());
        if (reply.is_dismissed && delivered.runner == runner) runner = {random() | 1, runner.node};
      }
      const auto totals = table.answer(count{}).kinds["mail"];
      ASSERT_EQ(totals.waiting + totals.ready + totals.running + totals.so_far.done, ids.size());
    }
    EXPECT_EQ(table.answer(count{}).kinds["mail"].so_far.done, ids.size());
  }
}

}  // namespace
}  // namespace bulwark::consensus::jobs
