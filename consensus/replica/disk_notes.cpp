// SPDX-License-Identifier: BSD-3-Clause
#include "disk_notes.hpp"

#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/log_store.hpp"

namespace bulwark::consensus {

std::optional<disk_noted> try_record_disk(disk_identity_store& store, node_id self,
                                          const note_disk& request) {
  try {
    return disk_noted{request.node, store.note(request.node, request.disk)};
  } catch (const log_failure& failure) {
    spdlog::warn("replica {}: {}", to_string(self), failure.what());
    return std::nullopt;
  }
}

bool try_record_admission(disk_identity_store& store, node_id self) {
  try {
    store.note_standing(disk_standing::sound);
    return true;
  } catch (const log_failure& failure) {
    spdlog::warn("replica {}: {}", to_string(self), failure.what());
    return false;
  }
}

}  // namespace bulwark::consensus
