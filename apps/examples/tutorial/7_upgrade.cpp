// SPDX-License-Identifier: BSD-3-Clause
// docs/tutorial.md, step 7: the application of step 6 with an added field.
#include "shipping.hpp"

namespace carts {
struct cart {
  int pieces = 0;
  std::string coupon{};
};
struct add {
  using answer = cart;
  int pieces = 1;
  std::string coupon{};
};
}  // namespace carts
BULWARK_MESSAGES(carts, 1200, cart, add)

caf::behavior shopping(keyed_actor<carts::cart>* self) {
  return handlers(self, [self](const carts::add& request) {
    self->kept().pieces += request.pieces;
    if (!request.coupon.empty()) self->kept().coupon = request.coupon;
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
