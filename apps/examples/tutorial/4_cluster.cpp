// SPDX-License-Identifier: BSD-3-Clause
// docs/tutorial.md, step 4: a cluster.
#include "till.hpp"

int main(int argc, char** argv) {
  return run_program(argc, argv,
                     {.name = "shop", .parts = {service("pricer", pricing, 25), service("till", selling)}});
}
