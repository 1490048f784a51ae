// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/holder_identity.hpp"

#include <mutex>
#include <optional>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "log/random_not_zero.hpp"

namespace bulwark::consensus {
namespace {

struct process_holder_ids {
  std::mutex mutex;
  std::optional<holder_ids> ids;
};

}  // namespace

void set_process_lock_identity(std::string_view identity) {
  if (identity.empty()) return;
  auto& process = process_local<process_holder_ids>();
  const std::lock_guard guard{process.mutex};
  // The stream mixes the hash, so that similar identities differ in their upper bits.
  process.ids.emplace(random_stream::at(stable_hash_of(identity)), random_not_zero());
}

std::uint64_t next_holder_id() {
  auto& process = process_local<process_holder_ids>();
  const std::lock_guard guard{process.mutex};
  return process.ids ? process.ids->next() : random_not_zero();
}

bool is_holder_of_dead_process(std::uint64_t id) {
  auto& process = process_local<process_holder_ids>();
  const std::lock_guard guard{process.mutex};
  return process.ids && process.ids->is_of_dead_process(id);
}

}  // namespace bulwark::consensus
