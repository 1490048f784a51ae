// SPDX-License-Identifier: BSD-3-Clause
// All steps of docs/tutorial.md share this service.
#pragma once

#include <stdexcept>

#include "bulwark/actors/handlers.hpp"

namespace shop {
struct quote {
  using answer = int;
  int pieces = 0;
};
}  // namespace shop
BULWARK_MESSAGES(shop, 1000, quote)

inline caf::behavior pricing(bulwark::service_actor* self, int cents_each) {
  return bulwark::handlers(self, [cents_each](const shop::quote& request) {
    if (request.pieces < 0 || request.pieces > 1000) throw std::out_of_range{"nobody buys so many"};
    return request.pieces * cents_each;
  });
}
