// SPDX-License-Identifier: BSD-3-Clause
#include "disk_notes.hpp"

#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/log_store.hpp"

namespace bulwark::consensus {

std::optional<disk_noted> try_to_note(disk_identity_store& book, node_id self, const note_disk& what) {
  try {
    return disk_noted{what.node, book.note(what.node, what.disk)};
  } catch (const log_failure& failure) {
    spdlog::warn("replica {}: {}", to_string(self), failure.what());
    return std::nullopt;
  }
}

bool try_to_note_sound(disk_identity_store& book, node_id self) {
  try {
    book.note_standing(disk_standing::sound);
    return true;
  } catch (const log_failure& failure) {
    spdlog::warn("replica {}: {}", to_string(self), failure.what());
    return false;
  }
}

}  // namespace bulwark::consensus
