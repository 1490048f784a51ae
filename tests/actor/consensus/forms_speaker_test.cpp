// SPDX-License-Identifier: BSD-3-Clause
// Goal: members agree on the fields of a state however slow their log is, and each of them counts once.
// Method: real fronts and machines in virtual time, around a log that takes as long as the test says.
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
    for (const auto& one : actors_) kill_now(one);
    world.drain();
  }

  /// One of the members 1 to 3, or one more life of it.
  std::shared_ptr<schema_table> start(std::uint32_t node) {
    auto board = std::make_shared<schema_table>();
    machines_.push_back(std::make_unique<replicated_machine<first::book>>(board));
    const auto replica =
        world.system().spawn([this](service_actor* self, std::uint32_t as) { return log(self, as); }, node);
    actors_.push_back(replica);
    actors_.push_back(
        world.system().spawn<consensus::detail::front_of<first::book>>(replica, std::string{}, board));
    return board;
  }

  testkit::deterministic_system world{[](auto& config) { add_replicated_messages(config); }};
  duration log_takes = 1ms;

 private:
  caf::behavior log(service_actor* self, std::uint32_t node) {
    return {[node](get_replica_status) {
              replica_report is;
              is.node = node;
              is.leader = 1;
              is.voters = {1, 2, 3};
              return is;
            },
            [this, self](const submit& what) {
              self->delayed_send(self, log_takes, what.payload);
              return submit_result{};
            },
            [this](const std::string& chosen) {
              for (const auto& one : machines_) one->apply(chosen);
            }};
  }

  std::vector<std::unique_ptr<state_machine>> machines_;
  std::vector<caf::actor> actors_;
};

TEST_F(forms_speakers, agree_although_each_entry_of_the_log_takes_a_second) {
  log_takes = 1s;
  const auto boards = {start(1), start(2), start(3)};
  world.advance(1min);
  for (const auto& one : boards) EXPECT_TRUE(one->now().agreed);
}

TEST_F(forms_speakers, take_two_lives_of_one_member_for_no_word_of_another) {
  const auto board = start(1);
  start(2);
  start(2);
  world.advance(10s);
  EXPECT_FALSE(board->now().agreed);
  start(3);
  world.advance(10s);
  EXPECT_TRUE(board->now().agreed);
}

}  // namespace
}  // namespace bulwark::test
