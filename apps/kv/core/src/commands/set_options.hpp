// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/kv/core/batch.hpp"
#include "bulwark/kv/core/commands.hpp"

namespace bulwark::kv {

/// Returns the oldest version of a batch that may contain the command.
[[nodiscard]] batch_version version_for(const command_spec& spec, arguments_view arguments);

/// Returns whether the command has an option that is invalid whatever the keys hold.
/// @pre The arity is valid.
[[nodiscard]] bool has_unknown_option(const command_spec& spec, arguments_view arguments);

/// Returns whether the reply can be large. For SET, that depends on an option.
/// @pre The arity is valid.
[[nodiscard]] bool may_return_values(const command_spec& spec, arguments_view arguments);

}  // namespace bulwark::kv
