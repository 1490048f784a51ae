// SPDX-License-Identifier: BSD-3-Clause
// docs/tutorial.md, step 3: a test of the service.
#include "bulwark/supervision/actor_child.hpp"
#include "bulwark/testkit/matchers.hpp"
#include "bulwark/testkit/started.hpp"
#include "pricer.hpp"

using namespace bulwark;
using namespace bulwark::testkit;
using namespace std::chrono_literals;

TEST(pricer, serves_again_after_a_crash) {
  deterministic_system world;
  auto tree = observe(world, {.children = {actor_child("pricer", pricing, 25)}});
  crash(tree / "pricer", "boom");
  EXPECT_THAT(tree, InOrder(Crashed("pricer", Reason("boom")), Restarted("pricer")));
  const auto price = started(world.system(), ask(tree.find("pricer"), 5s, shop::quote{4}));
  tree.drain();
  EXPECT_EQ(price->value, 100);
}
