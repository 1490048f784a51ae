// SPDX-License-Identifier: BSD-3-Clause
// Goal: whoever calls a replicated service is told the truth about a call that failed: "not done" only where
// nothing can have happened, and never silence.
// Method: what speaks for the service, in virtual time, before a replica that the test plays.
#include <gtest/gtest.h>

#include <caf/all.hpp>
#include <memory>
#include <optional>
#include <vector>

#include "bulwark/actors/messages.hpp"
#include "bulwark/testkit/deterministic_system.hpp"
#include "bulwark/testkit/reply.hpp"
#include "counter.hpp"

namespace bulwark::test {
namespace {

using namespace consensus;

struct played_replica {
  std::optional<outcome> gives;
  std::optional<caf::error> fails;
  std::vector<caf::typed_response_promise<submit_result>> waiting;  ///< if it does neither
};

caf::behavior replica_of_the_test(caf::event_based_actor* self, std::shared_ptr<played_replica> is) {
  return {[self, is](const submit&) -> caf::result<submit_result> {
    if (is->gives) return submit_result{static_cast<std::uint8_t>(*is->gives), {}, 0};
    if (is->fails) return *is->fails;
    auto promise = self->make_response_promise<submit_result>();
    is->waiting.push_back(promise);
    return promise;
  }};
}

class replicated_front_test : public testing::Test {
 protected:
  ~replicated_front_test() override {
    kill_now(front);
    kill_now(replica_);
    world.drain();
    is->waiting.clear();
  }
  template <class Question>
  auto ask(Question what) {
    auto reply = testkit::ask<std::int64_t>(world.system(), front, std::move(what));
    world.drain();
    return reply;
  }
  /// Of a command or a query.
  template <class Question>
  caf::error error_of(Question what) {
    return ask(std::move(what))->error.value_or(caf::error{});
  }

  testkit::deterministic_system world{[](caf::actor_system_config& config) {
    add_replicated_messages(config);
    add_messages<caf::id_block::counter_messages>(config);
  }};
  std::shared_ptr<played_replica> is = std::make_shared<played_replica>();

 private:
  caf::actor replica_ = world.system().spawn(replica_of_the_test, is);

 protected:
  caf::actor front = spawn_replicated_front<counters>(world.system(), replica_);
};

TEST_F(replicated_front_test, what_the_replica_says_of_a_request_reaches_whoever_asked) {
  const std::pair<outcome, replicated_error> all[] = {{outcome::not_done, replicated_error::not_done},
                                                      {outcome::unknown, replicated_error::unknown},
                                                      {outcome::no_leader, replicated_error::no_leader},
                                                      {outcome::overloaded, replicated_error::overloaded}};
  for (const auto& [gives, told] : all) {
    is->gives = gives;
    EXPECT_EQ(error_of(add{"a", 1}), told) << to_string(told);
  }
}

TEST_F(replicated_front_test,
       a_command_whose_replica_crashed_may_have_been_applied_and_a_query_was_not_done) {
  is->fails = caf::make_error(caf::exit_reason::out_of_workers);
  EXPECT_EQ(error_of(add{"a", 1}), replicated_error::unknown);
  EXPECT_EQ(error_of(get{"a"}), replicated_error::not_done);
}

TEST_F(replicated_front_test, a_command_that_never_reached_its_replica_was_not_done) {
  is->fails = caf::make_error(service_error::not_handled);
  EXPECT_EQ(error_of(add{"a", 1}), replicated_error::not_done);
  is->fails = caf::make_error(service_error::overloaded);
  EXPECT_EQ(error_of(add{"a", 1}), replicated_error::overloaded);
}

TEST_F(replicated_front_test, who_still_waits_when_it_ends_is_told) {
  const auto command = ask(add{"a", 1});
  const auto query = ask(get{"a"});
  EXPECT_TRUE(command->pending() && query->pending());
  kill_now(front);
  world.drain();
  ASSERT_TRUE(command->error && query->error);
  EXPECT_EQ(*command->error, replicated_error::unknown);
  EXPECT_EQ(*query->error, replicated_error::not_done);
}

}  // namespace
}  // namespace bulwark::test
