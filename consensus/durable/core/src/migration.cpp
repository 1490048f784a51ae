// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/migration.hpp"

#include <bit>

#include "bulwark/consensus/core/state_unavailable.hpp"

namespace bulwark::consensus::migration {

namespace {

void require_available(bool is_available) {
  if (!is_available) throw state_unavailable{"the data is moving to a partition"};
}

}  // namespace

position progress::next_in(std::uint32_t shard) const { return next.shard == shard ? next : position{shard}; }

bool progress::apply(action requested, std::uint32_t shard, bool has_host) {
  const auto mask = mask_of(shard);
  if (requested == action::freeze) {
    frozen |= mask;
    if (has_host) held |= mask;
  }
  if (requested == action::commit) moved |= mask & frozen & ~held;
  if (requested == action::open) opened |= mask & copied;
  return requested == action::erase && contains(moved & ~erased, shard);
}

bool progress::accept_page(const position& from, const position& to, bool is_last) {
  if (!contains(~copied, from.shard) || from != next_in(from.shard)) return false;
  is_partition = true;
  next = to;
  if (is_last) copied |= mask_of(from.shard);
  return true;
}

void progress::note_erased(const position& to, bool is_last) {
  next = to;
  if (is_last) erased |= mask_of(to.shard);
}

void progress::require_served(std::uint32_t shard) const {
  require_available(contains(served() & ~frozen, shard));
}

void progress::require_not_moved(shard_mask shards) const { require_available((shards & moved) == 0); }

void progress::require_frozen(std::uint32_t shard) const {
  require_available(contains(frozen & ~held, shard));
}

action next_action(const progress& root, const progress& partition, std::uint32_t shard) {
  if (!contains(root.frozen, shard)) return action::freeze;
  if (contains(root.held, shard)) return action::wait;
  if (!contains(partition.copied, shard)) return action::copy;
  if (!contains(root.moved, shard)) return action::commit;
  if (!contains(partition.opened, shard)) return action::open;
  return contains(root.erased, shard) ? action::none : action::erase;
}

std::optional<std::uint32_t> choose_shard(const progress& root, shard_mask candidates, bool skips_held) {
  const auto awaited = skips_held ? 0 : root.held;
  for (const auto preferred : {root.frozen & ~root.held, awaited, ~root.frozen})
    if (const auto found = preferred & candidates; found != 0)
      return static_cast<std::uint32_t>(std::countr_zero(found));
  return std::nullopt;
}

}  // namespace bulwark::consensus::migration
