// SPDX-License-Identifier: BSD-3-Clause
// Goal: the decisions of locks, arbiters, outboxes and workflows that guard against late or repeated
// messages.
#include <gtest/gtest.h>

#include "bulwark/consensus/core/key_lock.hpp"
#include "bulwark/consensus/core/key_table.hpp"
#include "bulwark/consensus/core/outbox_sender.hpp"
#include "bulwark/consensus/core/transaction_arbiter.hpp"
#include "bulwark/consensus/core/workflow_instance.hpp"

namespace bulwark::consensus::core_rules {
namespace {

using arbitration::resolution;

struct key_lock_rules : testing::Test {
  const keys::attempt_id earlier{"name", 1, 1}, current{"name", 1, 2};
  keys::kept_key stored{{"s", "old"}};
  keys::key_lock lock;

  key_lock_rules() {
    lock.acquire(current, {}, stored);
    lock.record_call({{"s", "new"}});
  }
};

TEST_F(key_lock_rules, it_blocks_from_the_hold_to_the_commit_even_on_another_host) {
  EXPECT_TRUE(lock.blocks(stored));
  ASSERT_TRUE(lock.prepare(current, 1, stored));
  EXPECT_TRUE(keys::key_lock{}.blocks(stored));
  EXPECT_EQ(stored.state.bytes, "old");
  keys::key_lock::commit(current, stored);
  EXPECT_EQ(stored, (keys::kept_key{{"s", "new"}}));
  EXPECT_FALSE(lock.blocks(stored));
}

TEST_F(key_lock_rules, only_an_uninterrupted_hold_can_prepare) {
  EXPECT_FALSE(lock.prepare(earlier, 1, stored));
  EXPECT_FALSE(lock.prepare(current, 2, stored));
  lock.release();
  EXPECT_TRUE(lock.take_rollback());
  EXPECT_FALSE(lock.prepare(current, 1, stored));
}

TEST_F(key_lock_rules, late_messages_of_another_attempt_have_no_effect) {
  lock.abort(earlier, stored);
  ASSERT_TRUE(lock.prepare(current, 1, stored));
  keys::key_lock::commit(earlier, stored);
  lock.abort(earlier, stored);
  EXPECT_TRUE(lock.blocks(stored));
  lock.abort(current, stored);
  EXPECT_EQ(stored, (keys::kept_key{{"s", "old"}}));
  EXPECT_TRUE(lock.take_rollback());
}

TEST(transaction_arbiter, one_open_attempt_decides) {
  arbitration::decision stored;
  arbitration::arbiter arbiter{stored, 5};
  for (const auto number : {1u, 2u, 3u}) arbiter.open(number);
  EXPECT_EQ(arbiter.resolve({"name", 6, 9}), resolution::ask_again);
  EXPECT_EQ(arbiter.resolve({"name", 5, 1}), resolution::aborted);
  EXPECT_FALSE(arbiter.decide({5, 1, true}));
  EXPECT_FALSE(arbiter.decide({4, 2, true}));
  EXPECT_TRUE(arbiter.decide({5, 2, true}));
  EXPECT_FALSE(arbiter.decide({5, 3, true}));
  EXPECT_EQ(arbiter.resolve({"name", 5, 2}), resolution::committed);
  EXPECT_EQ(arbiter.resolve({"name", 5, 3}), resolution::aborted);
}

TEST(outbox_sender, sends_one_saved_entry_to_each_receiver) {
  const std::vector<keys::outgoing> outbox{
      {.key = "a", .position = {1, 1}}, {.key = "a", .position = {1, 2}}, {.key = "b", .position = {1, 3}}};
  keys::outbox_sender sender;
  EXPECT_EQ(sender.take_due(outbox, {1, 2}, {}), std::vector{outbox[0]});
  sender.on_failed(outbox[0], {});
  EXPECT_EQ(sender.take_due(outbox, {1, 3}, {}), std::vector{outbox[2]});
  EXPECT_EQ(sender.take_due(outbox, {1, 3}, sender.next_retry()), std::vector{outbox[0]});
}

TEST(key_retention, begins_when_the_outbox_is_empty_and_ignores_outages) {
  keys::key_table table;
  keys::exchange command{.host = {1, 1, 0}, .receipt_retention_ms = 1000};
  const auto exists_after = [&](int exchanges, std::int64_t interval_ms) {
    for (; exchanges > 0; --exchanges) {
      ++command.host.turn;
      command.now_ms += interval_ms;
      table.apply(command);
      command.saves.clear();
    }
    return table.answer(key_listing::list_keys{"decided"}).keys.size() == 1;
  };
  ASSERT_FALSE(exists_after(2, 500));
  command.saves = {{"name", {.extensions = {{.outbox = {{}}, .label = "decided", .retention_ms = 5000}}}}};
  EXPECT_TRUE(exists_after(100, 500));
  command.saves = {{"name", {.extensions = {{.label = "decided", .retention_ms = 5000}}}}};
  EXPECT_TRUE(exists_after(2, 86'400'000));
  EXPECT_FALSE(exists_after(10, 500));
}

TEST(workflow_instance, only_the_latest_claim_extends_the_journal_and_only_once) {
  const std::string id = "id";
  workflows::workflow_record record;
  workflows::workflow_instance instance{id, record, 1};
  instance.start({"kind"}, 77);
  ASSERT_TRUE(instance.settle().run);
  instance.claim({id, 77, 1, 5});
  instance.claim({id, 77, 1, 6});
  EXPECT_TRUE(record.is_taken_over);
  for (const workflows::claim_run& stale :
       {workflows::claim_run{id, 77, 1, 5}, {id, 76, 1, 7}, {id, 77, 0, 8}})
    instance.claim(stale);
  for (const auto token : {5u, 7u, 8u, 6u, 6u})
    instance.update({token, 1, {}, {{.name = std::to_string(token)}}});
  ASSERT_EQ(record.journal.size(), 1u);
  EXPECT_EQ(record.journal[0].name, "6");
}

}  // namespace
}  // namespace bulwark::consensus::core_rules
