// SPDX-License-Identifier: BSD-3-Clause
// docs/tutorial.md, step 1: a service.
#include "bulwark/actors/node_config.hpp"
#include "print_price.hpp"

int main() {
  bulwark::node_config config;
  caf::actor_system system{config};
  print_price(system.spawn(pricing, 25), 4);
}
