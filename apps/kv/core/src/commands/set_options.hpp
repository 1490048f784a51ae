// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/kv/core/commands.hpp"

namespace bulwark::kv {

/// Whether it takes an extended batch. `arguments`: those behind the name. @pre the arity fits
[[nodiscard]] bool needs_extension(const command_spec& spec, arguments_view arguments);

/// Whether it has an option that no state of the keys makes right. Likewise.
[[nodiscard]] bool has_unknown_option(const command_spec& spec, arguments_view arguments);

/// Whether its reply can be large: that of SET is so only by an option. Likewise.
[[nodiscard]] bool may_return_values(const command_spec& spec, arguments_view arguments);

}  // namespace bulwark::kv
