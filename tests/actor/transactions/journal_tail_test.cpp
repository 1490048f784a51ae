// SPDX-License-Identifier: BSD-3-Clause
#include "core/workflows/journal_tail.hpp"

#include <gtest/gtest.h>

#include <random>

#include "bulwark/consensus/core/workflow_groups.hpp"
#include "bulwark/consensus/core/workflow_instance.hpp"
#include "workflows/record_encoder.hpp"
#include "workflows/workflow_messages.hpp"

namespace bulwark::consensus::workflows {

// Goal: encoding or sending only the tail of a journal gives the whole record.
// Method: seeded runs and operators change a workflow, and pack() is the reference.
namespace {

/// Returns what a run could save next.
update_run random_update(const workflow_record& record, std::mt19937& random) {
  update_run request{record.token, record.sequence + 1};
  for (const auto& entry : last_group(record)) {
    if (!entry.is_pending()) continue;
    if (!entry.needs_worker() || random() % 8 == 0) return request;
    request.results.push_back({record.nonce,
                               entry.number,
                               random() % 4 == 0 ? entry_state::failed : entry_state::succeeded,
                               {"s", std::string(random() % 12'000, 'x')}});
  }
  if (random() % 8 != 0) {
    const bool waits = random() % 4 == 0;
    request.entries.assign(1 + random() % 3,
                           waits ? new_entry{entry_kind::signal, "go", 3} : new_entry{.name = "work"});
  } else if (record.is_compensating()) {
    request.action = random() % 2 == 0 ? run_action::finish_compensation : run_action::pause_compensation;
  } else {
    request.action = random() % 4 == 0 ? run_action::restart : run_action::fail;
    request.compensations.resize(random() % 3);
  }
  return request;
}

void change_from_outside(workflow_instance& instance, const workflow_record& record, std::mt19937& random) {
  if (record.is_finished() || record.state == workflow_state::paused) {
    instance.control(check_resumable(record).empty() ? control_action::resume : control_action::retry);
  } else if (random() % 20 == 0) {
    instance.control(control_action::cancel);
  } else if (random() % 3 == 0) {
    EXPECT_TRUE(instance.signal({"go"}));
  }
}

TEST(journal_tail, stands_for_the_whole_journal_through_restarts_compensations_and_resumptions) {
  const std::string id = "w";
  int shortened_journals = 0, partial_answers = 0;
  for (unsigned seed = 1; seed <= 25; ++seed) {
    std::mt19937 random{seed};
    workflow_record record, of_run;
    record_encoder encoder;
    workflow_instance{id, record, 1}.start({"kind"}, seed);
    for (std::int64_t now_ms = 1; now_ms < 400; ++now_ms) {
      workflow_instance instance{id, record, now_ms};
      const auto length = record.journal.size();
      if (of_run.token != record.token) of_run = record;
      std::size_t known = 0;
      const bool is_update = record.state == workflow_state::running && random() % 6 != 0;
      if (is_update) {
        const auto request = random_update(of_run, random);
        if (request.action == run_action::proceed) known = settled_entries(of_run);
        instance.update(request);
      } else {
        change_from_outside(instance, record, random);
      }
      static_cast<void>(instance.settle(direct_token_bit | static_cast<std::uint64_t>(now_ms)));
      const auto expected = pack(record);
      ASSERT_TRUE(encoder.encode(record) == expected) << "seed " << seed << ", change " << now_ms;
      if (!record.journal.empty() && record.journal.size() < length) ++shortened_journals;
      if (!is_update) continue;
      auto answer = without_entries(record, random() % 10 == 0 ? 0 : known);
      if (answer.journal.size() < record.journal.size()) ++partial_answers;
      replace_tail(of_run, known, std::move(answer));
      ASSERT_TRUE(pack(of_run) == expected) << "seed " << seed << ", change " << now_ms;
    }
  }
  EXPECT_GT(shortened_journals, 10);
  EXPECT_GT(partial_answers, 1000);
}

}  // namespace

}  // namespace bulwark::consensus::workflows
