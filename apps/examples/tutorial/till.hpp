// SPDX-License-Identifier: BSD-3-Clause
// What answers `shop ask till PIECES`, from step 4 of docs/tutorial.md on.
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
