// SPDX-License-Identifier: BSD-3-Clause
// Goal: when a node exits after several failures, the root cause is reported.
// Method: the test feeds in the events of failing trees. A table lists the errors that a retry cannot fix.
#include "node/end_cause.hpp"

#include <gtest/gtest.h>

#include "bulwark/consensus/log_store.hpp"

namespace bulwark::node {
namespace {

supervision_event event(event_kind kind, std::string path, exit_status reason = {}) {
  return {.kind = kind, .path = std::move(path), .reason = std::move(reason)};
}

const exit_status denied{exit_kind::failure, "log/1.log: Permission denied", "log_store", 2};
const exit_status gave_up{exit_kind::failure, "its first start failed"};

TEST(end_cause, is_the_child_that_failed_first_of_those_in_each_other) {
  end_cause cause;
  EXPECT_FALSE(cause.latest());
  cause.note(event(event_kind::started, "consensus/log"));
  cause.note(event(event_kind::start_failed, "consensus/log", denied));
  cause.note(event(event_kind::gave_up, "consensus", gave_up));
  cause.note(event(event_kind::start_failed, "consensus", gave_up));
  cause.note(event(event_kind::gave_up, "", gave_up));
  ASSERT_TRUE(cause.latest());
  EXPECT_EQ(cause.latest()->text(), "consensus/log: log/1.log: Permission denied");
  EXPECT_TRUE(cause.latest()->is_lasting());
}

TEST(end_cause, is_not_what_was_overcome) {
  end_cause cause;
  cause.note(event(event_kind::exited, "links/connector", {exit_kind::failure, "a bug"}));
  cause.note(event(event_kind::ready, "links/connector"));
  EXPECT_FALSE(cause.latest());
  cause.note(event(event_kind::exited, "links/connector", {exit_kind::failure, "a bug"}));
  cause.note(event(event_kind::exited, "clients/front", {exit_kind::failure, "another"}));
  cause.note(event(event_kind::exited, "voters", {exit_kind::shutdown, "shutdown"}));
  EXPECT_EQ(cause.latest()->text(), "clients/front: another");
}

TEST(end_cause, lasts_if_the_disk_is_not_as_it_should_be) {
  using consensus::log_error;
  const struct {
    log_error error;
    bool lasts;
  } rows[] = {{log_error::no_space, false},
              {log_error::failed, true},
              {log_error::damaged, true},
              {log_error::locked, false},
              {log_error::foreign, true}};
  for (const auto& row : rows) {
    const exit_status reason{exit_kind::failure, "", "log_store", static_cast<int>(row.error) + 1};
    EXPECT_EQ((end_cause::failure{"", reason}.is_lasting()), row.lasts) << reason.code;
  }
  EXPECT_FALSE((end_cause::failure{"", {exit_kind::failure, "", "", 3}}.is_lasting()));
}

}  // namespace
}  // namespace bulwark::node
