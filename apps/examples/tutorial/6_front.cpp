// SPDX-License-Identifier: BSD-3-Clause
// docs/tutorial.md, step 6: an actor for each key, and an HTTP frontend.
#include "shipping.hpp"

namespace carts {
struct cart {
  int pieces = 0;
};
struct add {
  using answer = cart;
  int pieces = 1;
};
}  // namespace carts
BULWARK_MESSAGES(carts, 1200, cart, add)

caf::behavior shopping(keyed_actor<carts::cart>* self) {
  return handlers(self, [self](const carts::add& request) {
    self->kept().pieces += request.pieces;
    return self->kept();
  });
}

int main(int argc, char** argv) {
  return run_program(argc, argv,
                     {.name = "shop",
                      .parts = {service("pricer", pricing, 25), service("till", selling),
                                durable_jobs({worker_for<post::parcel>(ship)}), service("orders", ordering),
                                keyed_service("cart", shopping),
                                http_front({offer<shop::quote>("pricer"), offer_job<post::parcel>(),
                                            offer_keyed<carts::add>("cart")})}});
}
