// SPDX-License-Identifier: BSD-3-Clause
// Goal: members agree on the schema of a state however slow their log is, and each member counts once.
// Method: real proxies and state machines run in virtual time, on a log whose latency the test sets.
#include <gtest/gtest.h>

#include <caf/all.hpp>
#include <map>
#include <memory>
#include <vector>

#include "bulwark/consensus/messages.hpp"
#include "bulwark/testkit/deterministic_system.hpp"
#include "two_versions.hpp"

namespace bulwark::test {
namespace {

using namespace consensus;
using namespace std::chrono_literals;

class forms_speakers : public testing::Test {
 protected:
  ~forms_speakers() override {
    for (const auto& actor : actors_) kill_now(actor);
    world.drain();
  }

  /// Starts one of the members 1 to 3, or another incarnation of it.
  std::shared_ptr<schema_table> start(std::uint32_t node) {
    auto table = std::make_shared<schema_table>();
    machines_.push_back(std::make_unique<replicated_machine<first::book>>(table));
    const auto replica =
        world.system().spawn([this](service_actor* self, std::uint32_t id) { return log(self, id); }, node);
    actors_.push_back(replica);
    actors_.push_back(
        world.system().spawn<consensus::detail::front_of<first::book>>(replica, std::string{}, table));
    return table;
  }

  testkit::deterministic_system world{[](auto& config) { add_replicated_messages(config); }};
  duration log_latency = 1ms;

 private:
  caf::behavior log(service_actor* self, std::uint32_t node) {
    return {[node](get_replica_status) {
              replica_report report;
              report.node = node;
              report.leader = 1;
              report.voters = {1, 2, 3};
              return report;
            },
            [this, self](const submit& request) {
              self->delayed_send(self, log_latency, request.payload);
              return submit_result{};
            },
            [this](const std::string& chosen) {
              for (const auto& machine : machines_) machine->apply(chosen);
            }};
  }

  std::vector<std::unique_ptr<state_machine>> machines_;
  std::vector<caf::actor> actors_;
};

TEST_F(forms_speakers, agree_although_each_entry_of_the_log_takes_a_second) {
  log_latency = 1s;
  const auto tables = {start(1), start(2), start(3)};
  world.advance(1min);
  for (const auto& table : tables) EXPECT_TRUE(table->now().agreed);
}

TEST_F(forms_speakers, take_two_lives_of_one_member_for_no_word_of_another) {
  const auto table = start(1);
  start(2);
  start(2);
  world.advance(10s);
  EXPECT_FALSE(table->now().agreed);
  start(3);
  world.advance(10s);
  EXPECT_TRUE(table->now().agreed);
}

}  // namespace
}  // namespace bulwark::test
