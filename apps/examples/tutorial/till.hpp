// SPDX-License-Identifier: BSD-3-Clause
// This service answers `shop ask till PIECES`. docs/tutorial.md uses it from step 4 on.
#pragma once

#include <chrono>
#include <string>

#include "bulwark/parts.hpp"
#include "pricer.hpp"

using namespace bulwark;
using namespace std::chrono_literals;

inline caf::behavior selling(service_actor* self, const services& names) {
  return handlers(self, [names](const std::string& pieces) {
    return ask(names.router("pricer"), 5s, shop::quote{std::stoi(pieces)}).then([](int cents) {
      return std::to_string(cents) + " cents, please";
    });
  });
}
