// SPDX-License-Identifier: BSD-3-Clause
#include "migration/seeds.hpp"

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/group_machine.hpp"
#include "keyed/hosted_table.hpp"
#include "placement/control_machine.hpp"
#include "storage/keys/shard_split.hpp"

namespace bulwark::consensus::splits {

namespace {

/// The copy also has the layouts that the members have agreed on, so the new group need not negotiate.
std::unique_ptr<state_machine> copy_shards(const state_machine& source, seed& planted) {
  auto copy = keys::make_table_machine();
  const bool is_copied = copy->restore(source.save().value());
  BULWARK_INVARIANT(is_copied);
  auto& table = *keys::table_in(*copy);
  keys::keep_only(table, planted.shards);
  for (std::uint32_t shard = 0; shard < keys::shard_count && table.is_on_disk(); ++shard)
    if (migration::contains(planted.shards, shard))
      planted.prefixes.insert(keys::shard_names{table.placement.disk.id, shard}.prefix());
  return copy;
}

}  // namespace

seed make_seed(const table_machines& tables, migration::shard_mask shards) {
  seed planted{shards};
  std::map<std::string, named_machines::factory> copies;
  for (const auto& [name, machine] : tables)
    copies[name] = [&planted, source = machine] { return copy_shards(*source, planted); };
  const auto partition = placement::with_pauses(
      std::make_unique<named_machines>(no_service(), std::move(copies)), {}, [](std::uint64_t) {});
  planted.state = partition->save().value();
  return planted;
}

}  // namespace bulwark::consensus::splits
