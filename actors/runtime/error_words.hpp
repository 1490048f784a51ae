// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

/// Returns the description of a code, or an empty string if it has none. See explain_errors().
[[nodiscard]] std::string meaning_of_code(error_category category, std::uint8_t code);

/// Returns whether the codes of the category have descriptions.
[[nodiscard]] bool is_explained(error_category category);

/// Makes CAF print the category with error_sentence(), if this version of CAF supports error renderers.
void render_by_sentence(caf::actor_system_config& config, error_category category);

/// Returns whether learnt_error_text() leaves out the context of this error.
[[nodiscard]] bool learnt_text_lacks_context(const caf::error& reason);

/// Returns an error with the same category and code.
[[nodiscard]] caf::error with_context(const caf::error& error, caf::message context);

}  // namespace bulwark
