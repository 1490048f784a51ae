// SPDX-License-Identifier: BSD-3-Clause
// Goal: a message that cannot be delivered or handled is reported immediately, to its sender and in one log
// line that gives the type's C++ name.
// Method: such messages are sent in virtual time, and the log is recorded.
#include "../links/log_watch.hpp"
#include "bulwark/actors/remote_gate.hpp"
#include "supervisor_fixture.hpp"

namespace shop {

/// This type is deliberately not registered.
struct order {
  int pieces = 0;
};
BULWARK_OBJECT(order, BULWARK_FIELD(pieces))

/// These types are not registered either. Each test has its own, because a log line is repeated at most once
/// a minute.
struct refund {};
BULWARK_EMPTY_OBJECT(refund)
struct parcel {};
BULWARK_EMPTY_OBJECT(parcel)

}  // namespace shop

#if CAF_MAJOR_VERSION > 0  // CAF 1 does not compile a message of an undeclared type.
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(shop::order)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(shop::parcel)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(shop::refund)

CAF_BEGIN_TYPE_ID_BLOCK(never_added, caf::first_custom_type_id + 1070)
CAF_ADD_TYPE_ID(never_added, (std::vector<double>))
CAF_END_TYPE_ID_BLOCK(never_added)

TEST(unfit_messages_death, one_of_a_block_that_was_not_added_ends_the_program_with_the_way_out) {
  EXPECT_DEATH(caf::make_message(std::vector<double>{}), "add_messages");
}
#endif

namespace bulwark {
namespace {

using testing::AllOf;
using testing::HasSubstr;

class unfit_messages : public supervisor_fixture {
 protected:
  template <class Answer, class Request>
  std::string problem_with(const caf::actor& target, const Request& request) {
    const auto reply = testkit::ask<Answer>(world.system(), target, request);
    world.drain();
    if (reply->error) return error_text(*reply->error);
    return reply->value ? "none" : "pending";
  }

  test::log_watch log;
};

TEST_F(unfit_messages, to_another_node_of_a_type_that_is_not_registered_are_refused_at_once) {
  start(restart_strategy::one_for_one, {a.as_child()});
  const auto gate = make_remote_gate(world.system(), a.ref);
  const auto problem = problem_with<int>(gate, shop::order{1});
  EXPECT_THAT(problem, AllOf(HasSubstr("unknown_type"), HasSubstr("shop::order"),
                             HasSubstr("CAF_ADD_TYPE_ID"), HasSubstr("configure")));
  EXPECT_EQ(
      log->count(
          "a message to another node was not sent: unknown_type: no other node understands shop::order"),
      1);
  EXPECT_THAT(problem_with<int>(gate, caf::make_message(shop::order{1})), HasSubstr("shop::order"));
  EXPECT_EQ(requests_in_flight(gate), 0u);
  shut(gate);
}

TEST_F(unfit_messages, to_a_service_that_may_move_are_told_while_it_is_here) {
  const auto ref = make_stable_ref(world.system(), {.name = "till", .may_leave_node = true});
  start(restart_strategy::one_for_one, {a.as_child()});
  bind(ref, a.ref);
  caf::anon_send(ref, shop::parcel{});
  EXPECT_EQ(log->count("a message to \"till\" can be delivered on this node only: unknown_type: no other "
                       "node understands shop::parcel"),
            1);
}

TEST_F(unfit_messages, that_a_service_does_not_understand_are_told_with_its_name) {
  start(restart_strategy::one_for_one, {a.as_child()});
  EXPECT_THAT(problem_with<int>(a.ref, shop::refund{}),
              AllOf(HasSubstr("unexpected_message"), HasSubstr("\"a\" does not understand shop::refund")));
  EXPECT_EQ(log->count("\"a\" does not understand shop::refund: none of its handlers accepts that type"), 1);
  EXPECT_EQ(successor_of(a.ref, 1), 2);
}

TEST_F(unfit_messages, answers_of_another_type_than_was_asked_for_are_told_with_the_type) {
  auto asking = b.as_child();
  asking.start = [target = a.ref](caf::actor_system& system, const caf::actor&) -> caf::actor {
    return system.spawn(
        [](service_actor* self, const caf::actor& other) -> caf::behavior {
          return {[=](const std::string&) {
            self->request(other, caf::infinite, std::int64_t{1}).then([](bool) {}, [](const caf::error&) {});
          }};
        },
        target);
  };
  start(restart_strategy::one_for_one, {a.as_child(), asking});
  tell(b.ref, "ask");
  EXPECT_EQ(log->count("\"b\" asked, and the answer was std::int64_t: its handler takes another type"), 1);
}

}  // namespace
}  // namespace bulwark
