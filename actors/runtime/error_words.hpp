// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

/// See explain_errors(); empty if nobody has said.
[[nodiscard]] std::string meaning_of_code(error_category category, std::uint8_t code);

/// Whether somebody has said what its codes mean.
[[nodiscard]] bool is_explained(error_category category);

/// Where CAF can be told how to put errors into words: by error_sentence().
void render_by_sentence(caf::actor_system_config& config, error_category category);

}  // namespace bulwark
