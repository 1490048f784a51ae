// SPDX-License-Identifier: BSD-3-Clause
// docs/tutorial.md, step 2: a supervision tree.
#include "bulwark/actors/node_config.hpp"
#include "bulwark/supervision/actor_child.hpp"
#include "bulwark/supervision/messages.hpp"
#include "print_price.hpp"

using namespace bulwark;

int main() {
  node_config config;
  add_supervision_messages(config);
  caf::actor_system system{config};
  auto pricer = actor_child("pricer", pricing, 25);
  pricer.ref = make_stable_ref(system);
  const auto root = spawn_supervisor(system, {.children = {pricer}});
  print_price(pricer.ref, -1);
  print_price(pricer.ref, 4);
  ask_to_stop(root);
  system.await_all_actors_done();
}
