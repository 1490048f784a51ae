// SPDX-License-Identifier: BSD-3-Clause
// Goal: a node that has given its names up knows when the others need it no more. Method: services of three
// nodes in virtual time beside a group in memory; a service that takes three seconds for an answer.
#include "services/services_state.hpp"
#include "virtual_nodes.hpp"

namespace bulwark::test {
namespace {

using namespace std::chrono_literals;

caf::behavior lingering_service(caf::event_based_actor* self, std::chrono::seconds takes) {
  const auto open = std::make_shared<std::vector<caf::typed_response_promise<std::int32_t>>>();
  return {[=](std::int32_t) -> caf::result<std::int32_t> {
            open->push_back(self->make_response_promise<std::int32_t>());
            self->delayed_send(self, takes, caf::tick_atom_v);
            return open->back();
          },
          [=](caf::tick_atom) {
            for (auto& one : *open) one.deliver(std::int32_t{1});
            open->clear();
          }};
}

class services_users_test : public virtual_nodes {
 protected:
  services_users_test() {
    for (std::uint32_t node = 1; node <= 3; ++node) start_services(node);
    for (std::uint32_t node = 1; node <= 3; ++node) enter(node);
    for (std::uint32_t node = 1; node <= 3; ++node)
      for (std::uint32_t other = node + 1; other <= 3; ++other) meet(node, other);
    EXPECT_FALSE(names(2).publish("a", host(lingering_service, 3s)));
    from_first = names(1).whereis("a").value();
    world.advance(300ms);
  }

  caf::actor from_first;
};

TEST_F(services_users_test, a_node_is_used_until_it_has_answered_what_others_asked) {
  const auto reply = testkit::ask<std::int32_t>(world.system(), from_first, std::int32_t{5});
  world.advance(100ms);
  names(2).withdraw_all();
  world.advance(2s);
  EXPECT_TRUE(names(2).is_used());
  world.advance(1s);
  EXPECT_TRUE(reply->value);
  EXPECT_FALSE(names(2).is_used());
}

TEST_F(services_users_test, a_node_is_used_by_those_who_have_not_heard_that_its_names_are_free) {
  group.at(1).sees = false;
  names(2).withdraw_all();
  world.advance(5s);
  EXPECT_TRUE(names(2).is_used());
  group.at(1).sees = true;
  group.show();
  world.advance(200ms);
  EXPECT_FALSE(names(2).is_used());
}

TEST_F(services_users_test, a_node_is_not_used_by_those_whom_it_does_not_reach) {
  group.at(1).sees = false;
  names(2).withdraw_all();
  world.advance(1s);
  EXPECT_TRUE(names(2).is_used());
  part(1, 2);
  EXPECT_FALSE(names(2).is_used());
  meet(1, 2);
  EXPECT_TRUE(names(2).is_used()) << "it has not said so";
  world.advance(200ms);
  EXPECT_FALSE(names(2).is_used()) << "and is shown nothing";
}

TEST_F(services_users_test, a_node_is_used_as_long_as_it_serves) {
  names(2).withdraw_all();
  world.advance(1s);
  EXPECT_FALSE(names(2).is_used());
  names(2).state()->serve("child/b", names(2).state()->next_start(), host(lingering_service, 3s));
  world.advance(1s);
  EXPECT_TRUE(names(2).is_used());
  names(2).state()->withdraw("child/b", 0, false);
  world.advance(200ms);
  EXPECT_FALSE(names(2).is_used());
}

}  // namespace
}  // namespace bulwark::test
