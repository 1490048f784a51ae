// SPDX-License-Identifier: BSD-3-Clause
// The service of docs/tutorial.md, which all its steps share.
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
  return bulwark::handlers(self, [cents_each](const shop::quote& what) {
    if (what.pieces < 0 || what.pieces > 1000) throw std::out_of_range{"nobody buys so many"};
    return what.pieces * cents_each;
  });
}
