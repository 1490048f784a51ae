// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/handlers.hpp"

namespace hello {

/// Asks for a greeting. Over HTTP, the fields are the members of the JSON body.
struct greet {
  using answer = std::string;
  std::string name{};
};

}  // namespace hello

// Add new message types at the end of this list.
BULWARK_MESSAGES(hello, 1000, greet)

namespace hello {

/// The service. If a handler throws, its supervisor restarts the actor.
inline caf::behavior greeting(bulwark::service_actor* self, const std::string& salutation) {
  return bulwark::handlers(self,
                           [salutation](const greet& request) { return salutation + ", " + request.name; });
}

}  // namespace hello
