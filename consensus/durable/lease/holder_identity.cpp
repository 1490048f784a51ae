// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/holder_identity.hpp"

#include <mutex>
#include <optional>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/core/stable_hash.hpp"
#include "log/random_not_zero.hpp"

namespace bulwark::consensus {
namespace {

constinit std::mutex holder_ids_mutex;
constinit std::optional<holder_ids> holder_ids_of_process;

}  // namespace

void set_process_lock_identity(std::string_view identity) {
  if (identity.empty()) return;
  const std::lock_guard guard{holder_ids_mutex};
  // The stream mixes the hash, so that similar identities differ in their upper bits.
  holder_ids_of_process.emplace(random_stream::at(stable_hash_of(identity)), random_not_zero());
}

std::uint64_t next_holder_id() {
  const std::lock_guard guard{holder_ids_mutex};
  return holder_ids_of_process ? holder_ids_of_process->next() : random_not_zero();
}

bool is_holder_of_dead_process(std::uint64_t id) {
  const std::lock_guard guard{holder_ids_mutex};
  return holder_ids_of_process && holder_ids_of_process->is_of_dead_process(id);
}

}  // namespace bulwark::consensus
