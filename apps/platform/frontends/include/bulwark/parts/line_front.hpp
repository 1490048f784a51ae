// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <string>

#include "bulwark/actors/later.hpp"
#include "bulwark/consensus/application_part.hpp"
#include "bulwark/parts/front_options.hpp"

namespace bulwark {

/// Gets a line without its end, and gives the one that answers it. Runs in the actor of the front, so it must
/// not block.
using line_handler = std::function<later<std::string>(const services& names, const std::string& line)>;

/// Lines over TCP, answered in their order; an error becomes "ERROR OUTCOME TEXT". See docs/fronts.md.
[[nodiscard]] application_part line_front(line_handler obey, front_options options = {});

}  // namespace bulwark
