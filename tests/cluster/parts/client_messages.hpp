// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/declared_messages.hpp"

namespace tally {
struct total {
  int value = 0;
};
struct add {
  using answer = int;
  int amount = 0;
  int delay_ms = 0;
};
struct describe_node {
  using answer = std::string;
};
}  // namespace tally
BULWARK_MESSAGES(tally, 1000, total, add, describe_node)
