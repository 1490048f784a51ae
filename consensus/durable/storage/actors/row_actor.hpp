// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>

#include "row_context.hpp"

namespace bulwark::consensus::rows {

/// Tells the row actor that pending_rows::next_to_commit() has something.
struct changes_frozen {};

/// Spawns the disk_machine::disk_actor() of a replica with rows.
[[nodiscard]] caf::actor spawn_row_actor(caf::actor_system& system, std::shared_ptr<row_context> context);

}  // namespace bulwark::consensus::rows

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::rows::changes_frozen)
