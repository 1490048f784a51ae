// SPDX-License-Identifier: BSD-3-Clause
// Goal: a job is done once and never forgotten before that, whatever is repeated, late or lost.
// Method: single rules by example; random histories beside a board that is restored at each step.
#include "bulwark/consensus/core/job_table.hpp"

#include <gmock/gmock.h>

#include <set>

#include "bulwark/actors/core/random.hpp"
#include "tier.hpp"

namespace bulwark::consensus::jobs {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

std::vector<std::string> ids_of(const std::vector<job>& all) {
  std::vector<std::string> ids;
  ids.reserve(all.size());
  for (const auto& one : all) ids.push_back(one.id);
  return ids;
}

report ended(const job& one, attempt_outcome how, std::int64_t for_ms = 1000) {
  return {one.id, one.token, how, {}, "", for_ms};
}

class job_board_test : public testing::Test {
 protected:
  admission add(const std::string& id, std::int64_t due_ms = 0, std::int32_t priority = 0,
                std::int64_t every_ms = 0) {
    return board.apply(submit{id, "mail", {}, now, due_ms, every_ms, priority}).how;
  }
  std::vector<job> fetch(holder& who, std::uint32_t count, std::vector<report> reports = {},
                         std::vector<holder> silent = {}) {
    ++who.turn;
    return board
        .apply(exchange{who, now, std::move(reports), {{"mail", count, 2, running_max}}, std::move(silent)})
        .jobs;
  }
  kind_counts mail() { return board.answer(count{}).kinds["mail"]; }
  job job_of(const std::string& id) { return board.answer(find{id}).jobs.at(0); }

  job_table board;
  std::int64_t now = 0;
  std::uint32_t running_max = 0;
  holder a{1, 1}, b{2, 2};
};

TEST_F(job_board_test, an_id_is_one_job_until_that_is_forgotten) {
  EXPECT_EQ(add("j"), admission::taken);
  EXPECT_EQ(add("j"), admission::known);
  EXPECT_EQ(board.apply(submit{"j", "other"}).how, admission::of_another_kind);
  EXPECT_EQ(add(""), admission::invalid);
  fetch(a, 0, {ended(fetch(a, 9).at(0), attempt_outcome::succeeded)});
  now = 999;
  fetch(a, 0);
  EXPECT_EQ(add("j"), admission::known);
  now = 1000;
  fetch(a, 0);
  EXPECT_EQ(add("j"), admission::taken);
}

TEST_F(job_board_test, of_those_that_are_due_the_highest_priority_goes_first_and_then_the_oldest) {
  add("z"), add("y"), add("urgent", 0, 5), add("tomorrow", 100, 9);
  EXPECT_THAT(ids_of(fetch(a, 1)), ElementsAre("urgent"));
  EXPECT_THAT(ids_of(fetch(a, 1)), ElementsAre("z"));
  now = 100;
  EXPECT_THAT(ids_of(fetch(a, 1)), ElementsAre("tomorrow"));
}

TEST_F(job_board_test, an_exchange_that_is_repeated_gives_the_same_jobs_and_no_more) {
  add("1"), add("2"), add("3");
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
  EXPECT_TRUE(board.apply(exchange{{a.id, a.node, a.turn + 1}}).is_dismissed);
  holder again{3, 1};
  fetch(again, 0, {ended(old, attempt_outcome::succeeded)});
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
  EXPECT_THAT(fetch(a, 1, {ended(fetch(a, 1).at(0), attempt_outcome::failed, 50)}), IsEmpty());
  now = 50;
  fetch(a, 0, {ended(fetch(a, 1).at(0), attempt_outcome::failed, 0)});
  EXPECT_EQ(mail().put_aside, 1u);
  EXPECT_EQ(board.apply(steer{order::retry_all, "mail", now}), 1u);
  EXPECT_EQ(fetch(a, 1).at(0).tries, 1u);
}

TEST_F(job_board_test, a_try_counts_if_its_runner_dies_and_not_if_that_leaves) {
  add("j");
  fetch(a, 1);
  ++a.turn;
  board.apply(exchange{.runner = a, .leaves = true});
  EXPECT_EQ(fetch(b, 1).at(0).tries, 1u);
  holder c{3, 3}, d{4, 4};
  EXPECT_EQ(fetch(c, 1, {}, {b}).at(0).tries, 2u);
  fetch(d, 1, {}, {c});
  EXPECT_EQ(job_of("j").state, job_state::put_aside) << "it may be what kills the nodes";
}

TEST_F(job_board_test, a_limit_holds_for_all_nodes_together_and_a_pause_for_its_kind) {
  add("1"), add("2"), add("3"), add("4");
  running_max = 3;
  EXPECT_EQ(fetch(a, 2).size(), 2u);
  EXPECT_EQ(fetch(b, 2).size(), 1u);
  running_max = 0;
  board.apply(steer{order::pause, "mail"});
  EXPECT_FALSE(board.answer(look{now, {{"mail", 1}}}).has_work);
  EXPECT_THAT(fetch(b, 2), IsEmpty());
  board.apply(steer{order::resume, "mail"});
  EXPECT_TRUE(board.answer(look{now, {{"mail", 1}}}).has_work);
}

TEST_F(job_board_test, one_that_recurs_keeps_its_beat_and_leaves_out_what_it_missed) {
  add("j", 10, 0, 100);
  now = 10;
  const auto first = fetch(a, 1).at(0);
  now = 350;
  EXPECT_THAT(fetch(a, 1, {ended(first, attempt_outcome::failed_for_good)}), IsEmpty());
  EXPECT_EQ(job_of("j").due_ms, 410);
  EXPECT_EQ(board.apply(steer{order::cancel, "j"}), 1u);
  EXPECT_THAT(board.answer(list{}).jobs, IsEmpty());
}

TEST_F(job_board_test, only_jobs_that_are_done_make_room) {
  board = job_table{2 * (job_table::overhead_bytes + 1)};
  add("1"), add("2");
  EXPECT_EQ(add("3"), admission::full);
  fetch(a, 0, {ended(fetch(a, 1).at(0), attempt_outcome::succeeded)});
  EXPECT_EQ(add("3"), admission::taken);
  const auto page = board.answer(list{.count_max = 1});
  EXPECT_THAT(ids_of(page.jobs), ElementsAre("2"));
  EXPECT_THAT(ids_of(board.answer(list{.after = page.next}).jobs), ElementsAre("3"));
}

/// Runners with wrong clocks whose exchanges come twice, late or never, and who dismiss each other at will.
TEST(job_board_histories, count_each_job_once_and_are_the_same_after_a_restore) {
  for (std::uint64_t seed = 0; seed < test::sized(25u, 100u); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    random_stream random{seed};
    job_table board;
    std::vector<holder> runners{{1, 1}, {2, 2}, {3, 3}};
    std::vector<exchange> sent;
    std::vector<job> ever_given;
    std::set<std::string> ids;
    for (std::int64_t step = 0; step < 400; ++step) {
      const auto now = step * 10 + static_cast<std::int64_t>(random.below(500));
      if (const auto id = std::to_string(random.below(40)); step < 150)
        ids.insert(id),
            board.apply(submit{id, "mail", {}, now, now + static_cast<std::int64_t>(random.below(2)) * 99});
      auto& who = runners[random.below(3)];
      ++who.turn;
      exchange what{who, now, {}, {{"mail", 3, 1000}}};
      for (int left = 4; left > 0 && !ever_given.empty(); --left) {
        const auto& one =
            ever_given[ever_given.size() - 1 - random.below(std::min<std::size_t>(ever_given.size(), 9))];
        what.reports.push_back(random.below(3) ? ended(one, attempt_outcome::succeeded, 1'000'000)
                                               : ended(one, attempt_outcome::failed, 20));
      }
      if (random.below(9) == 0) what.silent = board.answer(look{}).busy;
      sent.push_back(what);
      for (const auto& one : {what, sent[random.below(sent.size())]}) {
        job_table restored;
        restored.kept = board.kept;
        const auto given = board.apply(one);
        ASSERT_EQ(ids_of(restored.apply(one).jobs), ids_of(given.jobs));
        ever_given.insert(ever_given.end(), given.jobs.begin(), given.jobs.end());
        if (given.is_dismissed && one.runner == who) who = {random() | 1, who.node};
      }
      const auto its = board.answer(count{}).kinds["mail"];
      ASSERT_EQ(its.waiting + its.ready + its.running + its.so_far.done, ids.size());
    }
    EXPECT_EQ(board.answer(count{}).kinds["mail"].so_far.done, ids.size());
  }
}

}  // namespace
}  // namespace bulwark::consensus::jobs
