// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>

#include "row_context.hpp"

namespace bulwark::consensus::rows {

/// Tells the row actor that pending_rows::next_to_commit() has something.
struct changes_frozen {};
/// Tells it that pending_rows::loss() has something.
struct rows_lost {};
/// Tells it to keep no log for peers that have been silent for a while.
struct forget_silent_peers {};

struct compaction_state {
  enum class stage : std::uint8_t {
    recovering,
    repairing,
    awaiting_readers,
    rewriting,
    lacks_space,
    finished
  };
  stage now{};
};

/// Begins to compact the rows, unless that is under way or done. It is answered at once by compaction_state.
/// @pre The database has the changes up to this slot.
struct compact_rows {
  slot up_to{};
};

/// Spawns the disk_machine::disk_actor() of a replica with rows.
[[nodiscard]] caf::actor spawn_row_actor(caf::actor_system& system, std::shared_ptr<row_context> context);

}  // namespace bulwark::consensus::rows

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::rows::changes_frozen)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::rows::rows_lost)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::rows::forget_silent_peers)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::rows::compaction_state)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::rows::compact_rows)
