// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <string>

#include "bulwark/actors/declared_messages.hpp"

namespace post_office {

struct parcel {
  using answer = std::string;
  std::string to{};
  std::chrono::milliseconds takes{};
  std::uint32_t failures = 0;  ///< The number of attempts that fail.
};
struct sweep {};

}  // namespace post_office

BULWARK_MESSAGES(post_office, 1300, parcel, sweep)
