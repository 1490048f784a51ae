// SPDX-License-Identifier: BSD-3-Clause
// The program of README.md; code_is_compiled looks for it.
#include "bulwark/parts.hpp"

using namespace bulwark;

namespace shop {
struct quote {
  using answer = int;
  int pieces = 0;
};
}  // namespace shop
BULWARK_MESSAGES(shop, 1000, quote)

caf::behavior pricing(service_actor* self, int cents_each) {
  return handlers(self, [=](const shop::quote& request) { return request.pieces * cents_each; });
}
int main(int argc, char** argv) {
  return run_program(argc, argv,
                     {.name = "shop",
                      .parts = {service("pricer", pricing, 25), http_front({offer<shop::quote>("pricer")})}});
}
