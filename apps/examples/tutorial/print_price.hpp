// SPDX-License-Identifier: BSD-3-Clause
// Asks a pricer from code that is not an actor. Steps 1 and 2 of docs/tutorial.md use it.
#pragma once

#include <chrono>
#include <iostream>

#include "bulwark/actors/error_names.hpp"
#include "pricer.hpp"

inline void print_price(const caf::actor& pricer, int pieces) {
  caf::scoped_actor self{pricer->home_system()};
  self->request(pricer, std::chrono::seconds{5}, shop::quote{pieces})
      .receive([](int cents) { std::cout << cents << " cents\n"; },
               [](const caf::error& error) { std::cout << bulwark::error_sentence(error) << '\n'; });
}
