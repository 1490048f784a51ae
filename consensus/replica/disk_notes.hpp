// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>

#include "bulwark/consensus/core/ids.hpp"
#include "bulwark/consensus/core/replica.hpp"
#include "log/disk_identity_store.hpp"

namespace bulwark::consensus {

/// What a replica asks its book to note. None, or false, if that failed, which the log tells.
std::optional<disk_noted> try_to_note(disk_identity_store& book, node_id self, const note_disk& what);
bool try_to_note_sound(disk_identity_store& book, node_id self);

}  // namespace bulwark::consensus
