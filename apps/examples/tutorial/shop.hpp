// SPDX-License-Identifier: BSD-3-Clause
// docs/tutorial.md runs this application in step 6, and tests it in step 8.
#pragma once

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

inline caf::behavior shopping(keyed_actor<carts::cart>* self) {
  return handlers(self, [self](const carts::add& request) {
    self->kept().pieces += request.pieces;
    return self->kept();
  });
}

inline application shop_application() {
  return {.name = "shop",
          .parts = {service("pricer", pricing, 25), service("till", selling),
                    durable_jobs({worker_for<post::parcel>(ship)}), service("orders", ordering),
                    keyed_service("cart", shopping),
                    http_front({offer<shop::quote>("pricer"), offer_job<post::parcel>(),
                                offer_keyed<carts::add>("cart")})}};
}
