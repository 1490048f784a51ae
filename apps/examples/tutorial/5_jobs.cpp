// SPDX-License-Identifier: BSD-3-Clause
// docs/tutorial.md, step 5: jobs.
#include "shipping.hpp"

int main(int argc, char** argv) {
  return run_program(
      argc, argv,
      {.name = "shop",
       .parts = {service("pricer", pricing, 25), service("till", selling),
                 durable_jobs({worker_for<post::parcel>(ship)}), service("orders", ordering)}});
}
