// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>

#include "bulwark/consensus/group_machine.hpp"
#include "node/audit/audit_entry.hpp"
#include "node/audit/audit_machine.hpp"
#include "node/job_admin_request.hpp"

// Goal: the audit log has each change once, no secret, and a bounded size. Method: its state machine alone.
namespace bulwark::node {

namespace {

using nlohmann::json;

struct audit_machine_test : testing::Test {
  void record(const audit_entry& entry) { machine->apply(audit_request({{"record", std::vector{entry}}})); }
  json page(std::uint64_t after = 0) {
    return json::parse(machine->query(audit_request({{"after", after}})));
  }

  std::unique_ptr<consensus::state_machine> machine = with_audit_log(consensus::no_service());
};

TEST_F(audit_machine_test, an_outcome_replaces_the_intent_and_survives_a_snapshot) {
  EXPECT_EQ(machine->save(), "");
  const audit_entry intent{"1", 1000, "ada"}, refused{"2", 1000, "ada"};
  for (const auto& entry : {intent, refused, intent.answered_by({{"error", "no such key"}}), intent,
                            refused.answered_by({{"ask_another", true}})})
    record(entry);
  const auto saved = machine->save().value();
  machine = with_audit_log(consensus::no_service());
  ASSERT_TRUE(machine->restore(saved));
  const auto entries = page().at("entries");
  ASSERT_EQ(entries.size(), 1U);
  EXPECT_EQ(entries[0].at("outcome"), "failed");
  EXPECT_EQ(entries[0].at("error"), "no such key");
}

TEST_F(audit_machine_test, a_failure_never_hides_a_change_that_has_happened) {
  const auto request = [&](const char* service, const char* run, std::int64_t time_ms, const json& reply) {
    auto message = wrap_admin_request(service, {{"action", "import"}});
    message["run"] = run;
    auto entry =
        describe_change({"ask", enrolment::right::operate, transport::socket, {}}, message, transport::socket)
            .value();
    entry.time_ms = time_ms;
    record(entry);
    record(entry.answered_by(reply));
  };
  const json success{{"ok", true}}, refusal{{"error", "no"}};
  request(key_admin_name, "first", 1, success);
  request(key_admin_name, "first", 2, refusal);
  request((key_admin_name + std::string{"/1"}).c_str(), "second", 3, success);
  request(key_admin_name, "third", 4, {{"changed", 0U}});
  const auto entries = page().at("entries");
  std::vector<std::pair<int, std::string>> found;
  for (const auto& entry : entries) found.emplace_back(entry.at("time_ms"), entry.at("outcome"));
  EXPECT_EQ(found, (decltype(found){{1, "partly done"}, {3, "done"}, {4, "failed"}}));
}

TEST_F(audit_machine_test, entries_expire_but_one_wrong_time_erases_only_a_few) {
  machine->apply(audit_request({{"retention_s", 100}}));
  for (std::int64_t second = 0; second < 150; ++second) record({std::to_string(second), second * 1000});
  EXPECT_EQ(page().at("entries").size(), 101U);
  record({"future", 1'000'000'000'000});
  EXPECT_EQ(page().at("entries").size(), 94U);
  EXPECT_EQ(page().at("dropped"), 0);
}

TEST_F(audit_machine_test, a_full_log_drops_its_oldest_entries_and_counts_them) {
  for (int number = 0; number < 100; ++number) record({std::to_string(number), 0, std::string(100'000, 'x')});
  EXPECT_LT(machine->save().value().size(), 9u << 20);
  EXPECT_EQ(page().at("dropped").get<std::size_t>() + page().at("entries").size(), 100U);
}

TEST(audit_entries, they_describe_changes_but_neither_listings_nor_secrets) {
  const auto describe = [](const json& request) {
    return describe_change({request.at("do"), enrolment::right::operate, transport::socket, {}}, request,
                           transport::socket);
  };
  const auto deletion =
      describe(
          wrap_admin_request(key_admin_name, {{"action", "delete"}, {"service", "account"}, {"key", "a"}}))
          .value();
  EXPECT_EQ(deletion.action, "keys delete");
  EXPECT_EQ(json(deletion.object), json({{"service", "account"}, {"key", "a"}}));
  EXPECT_FALSE(describe(wrap_admin_request(key_admin_name, {{"action", "list"}})));
  EXPECT_TRUE(describe(wrap_admin_request(job_admin_service_name, {{"action", "list"}, {"what", "cancel"}})));
  for (const json& request :
       {json{{"do", "invite"}, {"token", "secret"}},
        wrap_admin_request(workflow_admin_name, {{"action", "signal"}, {"value", "secret"}}),
        wrap_admin_request(key_admin_name, {{"action", "import"}, {"states", {"secret"}}})})
    EXPECT_THAT(json(describe(request).value()).dump(), testing::Not(testing::HasSubstr("secret")));
}

TEST(admin_roles, the_two_middle_ones_exclude_each_other) {
  using enrolment::right;
  for (const auto role : {right::backup, right::manage}) {
    EXPECT_TRUE(includes(role, right::read) && includes(right::operate, role) && includes(right::node, role));
    EXPECT_FALSE(includes(role, right::operate) || includes(role, right::node) ||
                 includes(right::read, role));
  }
  EXPECT_FALSE(includes(right::backup, right::manage) || includes(right::manage, right::backup));
  EXPECT_FALSE(includes(right::none, right::read) || includes(right::operate, right::node));
}

}  // namespace

}  // namespace bulwark::node
