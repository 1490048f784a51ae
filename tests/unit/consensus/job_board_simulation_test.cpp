// SPDX-License-Identifier: BSD-3-Clause
// Goal: the job table answers as its reference model does, and keeps its limits.
// Method: seeded histories with repeated, stale and reordered exchanges, skewed clocks, expiring leases, a
// full table and restores. Every reply and the whole state are compared after each step.
#include <gmock/gmock.h>

#include <set>

#include "bulwark/consensus/core/job_table.hpp"
#include "job_board_model.hpp"
#include "tier.hpp"

namespace bulwark::consensus::jobs {
namespace {

std::vector<std::string> describe_jobs(const std::vector<job>& entries) {
  std::vector<std::string> lines;
  for (const auto& entry : entries) {
    auto& line = lines.emplace_back(to_string(entry.state));
    for (const auto& text : {entry.id, entry.kind, entry.input.bytes, entry.output.bytes, entry.problem})
      line += '|' + text;
    for (const auto number : {entry.due_ms, entry.first_ms, entry.every_ms, std::int64_t{entry.tries},
                              std::int64_t{entry.crashes}})
      line += '|' + std::to_string(number);
    for (const auto number : {entry.number, entry.token, entry.runner.id})
      line += '|' + std::to_string(number);
  }
  return lines;
}

class board_simulation {
 public:
  explicit board_simulation(std::uint64_t seed)
      : random_{seed}, model_{4200 + random_.below(4000)}, is_crashy_{seed % 2 == 0} {}

  void step() {
    ++steps_;
    now_ms_ += below(3);
    if (is_crashy_ && below(8) == 0) now_ms_ += 2000;
    snapshot_.step(table_.kept.jobs, [](const job& entry) { return describe_jobs({entry}); });
    const auto choice = below(20);
    if (choice < 6)
      submit_job();
    else if (choice < 14 || sent_.empty())
      send_exchange();
    else if (choice < 17)
      deliver(simulated::pick_recent(sent_, random_));
    else if (choice < 19)
      administer();
    else
      restore();
    compare_listing({.count_max = 100});
    compare_listing({any_kind(), static_cast<std::uint8_t>(below(32)), {}, 1 + below(3)});
    compare_summaries();
  }

  std::set<std::string> seen;

 private:
  std::uint32_t below(std::uint64_t bound) { return static_cast<std::uint32_t>(random_.below(bound)); }
  std::string any_id() { return "j" + std::to_string(below(20)); }
  std::string any_kind() { return below(3) == 0 ? "resize" : "mail"; }
  /// The members agree on version 2 in the middle of a history.
  [[nodiscard]] bool is_version_2() const { return is_crashy_ || steps_ > 150; }
  packed any_value(std::string_view schema = {}) {
    return {"s", std::string(below(40), 'v'), stable_hash_of(schema)};
  }
  std::int64_t skewed_now() { return now_ms_ + below(3); }
  std::vector<want> any_wants() {
    if (is_version_2() && below(3) == 0)
      return {{below(2) == 0 ? "mail" : "letter", below(4), 9, below(4), {"resize"}}};
    return {{"mail", below(3), is_crashy_ ? 9 : 1 + below(3), below(4)}, {"resize", below(2), 2}};
  }

  static void expect_schemas(const std::vector<job>& entries, const std::vector<std::string>& schemas) {
    std::set<std::string> expected;
    for (const auto& entry : entries) {
      expected.insert("input");
      if (entry.output.schema != 0) expected.insert("output");
    }
    EXPECT_THAT(schemas, testing::UnorderedElementsAreArray(expected));
  }

  void submit_job() {
    submit command{any_id(), any_kind(), any_value("input"), skewed_now(), now_ms_ + below(8)};
    if (command.id.size() == 2 && below(3) != 0)
      command.every_ms = std::int64_t{is_crashy_ ? 700 : 7} * (1 + below(2));
    if (is_version_2()) command.update = static_cast<job_update>(below(4));
    command.schemas = {"input"};
    command.priority = static_cast<std::int32_t>(below(3)) - 1;
    const auto expected = model_.apply(command);
    EXPECT_EQ(table_.apply(command).how, expected);
    if (expected == admission::full) seen.insert("full");
  }

  void send_exchange() {
    exchange command{runners_.next_sender(), skewed_now(), {}, any_wants(), runners_.suspects(model_.leases)};
    command.leaves = below(30) == 0;
    command.schemas = {"output"};
    if (is_version_2()) {
      command.bytes_max = 6000 + 10 * below(100);
      command.may_isolate = below(3) != 0;
      command.awaits_exit = below(2) == 0;
    }
    if (is_crashy_ && below(4) == 0) command.silent = model_.leases.holders;
    std::erase_if(command.silent, [&](const holder& suspect) { return suspect.id == command.runner.id; });
    for (auto count = is_crashy_ ? below(8) / 7 : below(3); count > 0 && !attempts_.empty(); --count) {
      const auto attempt = simulated::pick_recent(attempts_, random_);
      command.reports.push_back({attempt.id, attempt.token, static_cast<attempt_outcome>(below(5) / 2),
                                 any_value("output"), any_value().bytes, below(40)});
    }
    sent_.push_back(command);
    if (deliver(command).is_dismissed || command.leaves) runners_.restart(command.runner.id);
  }

  handout deliver(const exchange& command) {
    const auto expected = model_.apply(command);
    auto reply = table_.apply(command);
    EXPECT_EQ(reply.is_dismissed, expected.is_dismissed);
    EXPECT_EQ(describe_jobs(reply.jobs), describe_jobs(expected.jobs));
    EXPECT_EQ(reply.has_suspects, expected.has_suspects);
    expect_schemas(reply.jobs, reply.schemas);
    attempts_.insert(attempts_.end(), reply.jobs.begin(), reply.jobs.end());
    return reply;
  }

  void administer() {
    const auto action = below(4) == 0 ? order::resume : static_cast<order>(below(5));
    const bool takes_id = action == order::retry || action == order::cancel;
    const steer command{action, takes_id ? any_id() : any_kind(), skewed_now()};
    EXPECT_EQ(table_.apply(command), model_.apply(command));
  }

  void restore() {
    job_table restored{model_.bytes_max};
    restored.kept = table_.kept;
    table_ = std::move(restored);
  }

  void compare_listing(list query) {
    std::vector<job> expected, listed;
    for (const auto& [id, entry] : model_.jobs) {
      seen.insert(to_string(entry.state));
      if (entry.problem.ends_with("ran this")) seen.insert("evicted");
      if (entry.crashes == 5) seen.insert("culprit");
      const bool has_state = query.states == 0 || (query.states & bit_of(entry.state)) != 0;
      if (has_state && (query.kind.empty() || query.kind == entry.kind)) expected.push_back(entry);
    }
    do {
      const auto page = table_.answer(query);
      ASSERT_LE(page.jobs.size(), query.count_max);
      ASSERT_TRUE(page.next.empty() || page.jobs.size() == query.count_max);
      expect_schemas(page.jobs, page.schemas);
      listed.insert(listed.end(), page.jobs.begin(), page.jobs.end());
      query.after = page.next;
    } while (!query.after.empty());
    EXPECT_EQ(describe_jobs(listed), describe_jobs(expected));
  }

  void compare_summaries() {
    const look query{skewed_now(), any_wants()};
    const auto expected = model_.answer(query);
    EXPECT_EQ(table_.answer(query).has_work, expected.has_work);
    EXPECT_EQ(table_.answer(query).busy, expected.busy);
    EXPECT_EQ(table_.kept.roll.holders.size(), model_.leases.holders.size());
    EXPECT_EQ(table_.answer(query).has_suspects, expected.has_suspects);
    EXPECT_EQ(table_.kept.exiting_runners, model_.exiting);
    const auto id = any_id();
    const auto found = table_.answer(find{id});
    EXPECT_EQ(found.jobs.size(), model_.jobs.count(id));
    expect_schemas(found.jobs, found.schemas);
    auto [counted, unfinished_bytes, bytes_max, last_eviction_ms] = table_.answer(count{});
    for (const auto* finished : model_.select(job_state::done))
      unfinished_bytes += board_model::weight(*finished);
    EXPECT_EQ(unfinished_bytes, model_.bytes());
    EXPECT_EQ(bytes_max, model_.bytes_max);
    EXPECT_EQ(last_eviction_ms, model_.last_eviction_ms);
    for (const auto& [kind, totals] : model_.kinds) {
      const auto& actual = counted[kind];
      EXPECT_EQ(actual.waiting, model_.select(job_state::waiting, kind).size());
      EXPECT_EQ(actual.ready, model_.select(job_state::ready, kind).size());
      EXPECT_EQ(actual.running, model_.select(job_state::running, kind).size());
      EXPECT_EQ(actual.put_aside, model_.select(job_state::put_aside, kind).size());
      EXPECT_EQ(actual.so_far.done, totals.done);
      EXPECT_EQ(actual.so_far.retries, totals.retries);
      EXPECT_EQ(actual.so_far.late, totals.late);
      EXPECT_EQ(actual.so_far.final_failures, totals.final_failures);
      compare_extremes(kind, actual);
      if (totals.late > 0) seen.insert("late");
    }
  }

  void compare_extremes(const std::string& kind, const kind_counts& actual) {
    std::set<std::int64_t> due_times;
    for (const auto state : {job_state::waiting, job_state::ready})
      for (const auto* entry : model_.select(state, kind)) due_times.insert(entry->due_ms);
    EXPECT_EQ(actual.oldest_due_ms, due_times.empty() ? 0 : *due_times.begin());
    job worst;
    for (const auto* entry : model_.select(job_state::put_aside, kind))
      if (entry->crashes > worst.crashes) worst = *entry;
    EXPECT_EQ(actual.crashed_job, worst.id);
  }

  random_stream random_;
  board_model model_;
  const bool is_crashy_;
  int steps_ = 0;
  simulated::snapshot_check<decltype(records::jobs)> snapshot_;
  job_table table_{model_.bytes_max};
  simulated::random_holders runners_{random_};
  std::vector<exchange> sent_;
  std::vector<job> attempts_;
  std::int64_t now_ms_ = 1;
};

TEST(job_board_simulation, agrees_with_its_reference_model) {
  std::set<std::string> seen;
  for (int seed = 1; seed <= bulwark::test::sized(20, 500); ++seed) {
    board_simulation simulation(seed);
    for (int step = 0; step < 400; ++step) {
      simulation.step();
      ASSERT_FALSE(HasFailure()) << "seed " << seed << ", step " << step;
    }
    seen.merge(simulation.seen);
  }
  EXPECT_THAT(seen, testing::ElementsAre("culprit", "done", "evicted", "full", "late", "put_aside", "ready",
                                         "running", "waiting"));
}

TEST(job_board_limits, values_at_a_limit_are_accepted_and_larger_ones_are_not) {
  constexpr std::int64_t latest = 1'000'000'000'000'000;
  const auto admit = [](const submit& command) { return job_table{}.apply(command).how; };
  EXPECT_EQ(
      admit({std::string(255, 'j'), "mail", {{}, std::string(value_bytes_max, 'v')}, 0, latest, latest}),
      admission::taken);
  EXPECT_EQ(admit({std::string(256, 'j')}), admission::invalid);
  EXPECT_EQ(admit({"j", "mail", {"s", std::string(value_bytes_max, 'v')}}), admission::invalid);
  EXPECT_EQ(admit({.id = "j", .due_ms = latest + 1}), admission::invalid);
  EXPECT_EQ(admit({.id = "j", .every_ms = -1}), admission::invalid);
  EXPECT_EQ(job_table{513}.apply(submit{"j"}).how, admission::taken);
  EXPECT_EQ(job_table{512}.apply(submit{"j"}).how, admission::full);
}

TEST(job_board_updates, an_anchor_moves_only_if_the_new_time_is_off_the_schedule) {
  job_table table;
  const auto due_after_defining = [&](std::int64_t at_ms) {
    table.apply(submit{.id = "j", .due_ms = at_ms, .every_ms = 10, .update = job_update::move_anchor});
    return table.kept.jobs.at("j").due_ms;
  };
  EXPECT_EQ(due_after_defining(3), 3);
  EXPECT_EQ(due_after_defining(13), 3);
  EXPECT_EQ(due_after_defining(7), 7);
}

TEST(job_board_limits, an_update_of_a_recurring_job_needs_room_only_for_its_growth) {
  job_table table{513 + 20};
  const auto define = [&](std::size_t size) {
    return table
        .apply(submit{.id = "j",
                      .input = {{}, std::string(size, 'v')},
                      .every_ms = 1,
                      .update = job_update::keep_anchor})
        .how;
  };
  EXPECT_EQ(define(10), admission::taken);
  EXPECT_EQ(define(20), admission::known);
  EXPECT_EQ(define(21), admission::full);
}

TEST(job_board_limits, a_finished_job_keeps_its_message_unless_that_is_large) {
  const auto kept_bytes = [](std::size_t size) {
    job_table table;
    table.apply(submit{"j", "mail", {"s", std::string(size, 'v')}});
    const auto token = table.apply(exchange{.runner = {1, 1, 1}, .wants = {{"mail", 1}}, .bytes_max = 9999})
                           .jobs.at(0)
                           .token;
    table.apply(exchange{.runner = {1, 1, 2}, .reports = {{.id = "j", .token = token, .for_ms = 1}}});
    return table.kept.jobs.at("j").input.bytes.size();
  };
  EXPECT_EQ(kept_bytes(4096), 4096u);
  EXPECT_EQ(kept_bytes(4097), 0u);
}

TEST(job_board_limits, a_reply_ends_when_it_has_two_mebibytes) {
  job_table table;
  for (int id = 0; id < 10; ++id)
    table.apply(submit{std::to_string(id), "mail", {{}, std::string(batch_bytes_max / 8 - 513, 'v')}});
  EXPECT_EQ(table.answer(list{}).next, "7");
  EXPECT_EQ(table.apply(exchange{.runner = {1, 1, 1}, .wants = {{"mail", 10}}}).jobs.size(), 8u);
}

TEST(job_board_limits, the_work_of_one_call_is_bounded) {
  job_table table;
  for (int id = 100'001; id <= 166'000; ++id) table.apply(submit{std::to_string(id), "mail", {}, 0, 1});
  EXPECT_EQ(table.answer(list{.kind = "other"}).next, "165536");

  exchange command{.runner = {1, 1, 1}, .now_ms = 1, .wants = {{"mail", 3000}}};
  auto attempts = table.apply(command).jobs;
  EXPECT_EQ(table.answer(count{}).kinds["mail"].waiting, 66'000u - 4096);
  ++command.runner.turn;
  for (auto& attempt : table.apply(command).jobs) attempts.push_back(std::move(attempt));
  ++command.runner.turn;
  for (const auto& attempt : attempts) command.reports.push_back({attempt.id, attempt.token});
  table.apply(command);
  EXPECT_EQ(table.kept.jobs.size(), 66'000u - 4096);
}

}  // namespace
}  // namespace bulwark::consensus::jobs
