// SPDX-License-Identifier: BSD-3-Clause
// Crashes the service under a real supervisor, in virtual time, and checks that it answers again.
#include "greeting.hpp"

#include "bulwark/supervision/actor_child.hpp"
#include "bulwark/testkit/matchers.hpp"
#include "bulwark/testkit/started.hpp"

using namespace bulwark;
using namespace bulwark::testkit;
using namespace std::chrono_literals;

TEST(greeting, answers_again_after_a_crash) {
  deterministic_system world;
  auto tree = observe(world, {.children = {actor_child("greeting", hello::greeting, std::string{"Hello"})}});

  crash(tree / "greeting");
  EXPECT_THAT(tree, InOrder(Crashed("greeting"), Restarted("greeting")));

  const auto reply = started(world.system(), ask(tree.find("greeting"), 5s, hello::greet{"Ada"}));
  tree.drain();
  EXPECT_EQ(reply->value, "Hello, Ada");
}
