// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <string>

#include "bulwark/actors/later.hpp"
#include "bulwark/consensus/application_part.hpp"
#include "bulwark/parts/front_options.hpp"

namespace bulwark {

/// Receives a request line without its line break, and returns the response line. The handler runs in the
/// frontend's actor, so it must not block.
using line_handler = std::function<later<std::string>(const services& names, const std::string& line)>;

/// Returns a frontend for a line protocol over TCP. Responses are sent in request order, and an error becomes
/// "ERROR OUTCOME TEXT". See docs/fronts.md.
[[nodiscard]] application_part line_front(line_handler handler, front_options options = {});

}  // namespace bulwark
