// SPDX-License-Identifier: BSD-3-Clause
#include "migration/split_machine.hpp"

#include "bulwark/consensus/core/commit_offer.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/core/state_machine_decorator.hpp"
#include "core/rows/reserved_rows.hpp"
#include "keyed/hosted_table.hpp"
#include "keyed/table_replicas.hpp"
#include "migration/job_handover.hpp"
#include "partitions/splits/split_commands.hpp"
#include "storage/keys/shard_split.hpp"

namespace bulwark::consensus::splits {

namespace {

using keys::split_fitness;

/// The hooks of the inner machine share this with the outer one.
struct group_contents {
  named_machines* states = nullptr;
  split_state splits{};
};

std::string describe_obstacle(const std::string& table, split_fitness fitness) {
  const auto subject = "the state " + table;
  if (fitness == split_fitness::moving_to_disk)
    return subject + " is moving to disk, which goes on only while its service is deployed";
  if (fitness == split_fitness::too_large)
    return subject + " is too large to split until it is on disk; start the nodes without --keys-in-memory";
  return subject + " has not run since the upgrade was finalized; deploy its service, or drop it";
}

class split_machine final : public state_machine_decorator {
 public:
  split_machine(std::unique_ptr<state_machine> service, std::shared_ptr<group_contents> group,
                rows::row_access& rows, split_settings settings)
      : state_machine_decorator{std::move(service), split_mark, saved_split_mark},
        group_{std::move(group)},
        rows_{rows},
        settings_{std::move(settings)} {
    publish();
  }

 private:
  bytes apply_own(std::string_view encoded) override {
    const auto command = decode_command(encoded);
    if (!command) return {};
    const bool is_for_jobs = command->shards == job_tables;
    if (!std::ranges::all_of(is_for_jobs ? job_tables_in(*group_->states) : tables(),
                             [](const auto& entry) { return entry.second->understands(); })) {
      // The other replicas may decide otherwise. This keeps the replica from serving and saving its state.
      rows::touch_rows(rows_.changes());
      rows_.note_skipped_command();
      return {};
    }
    if (command->step == split_step::seal)
      return encode(is_for_jobs ? seal_job_tables(command->child) : seal(*command));
    if (command->step == split_step::check) {
      const auto obstacle = find_obstacle(false);
      return encode(split_reply{
          obstacle.empty() ? find_job_obstacle() : obstacle, {}, state_.has_sealed(command->shards)});
    }
    drop(command->child);
    return encode(split_reply{});
  }

  [[nodiscard]] table_machines tables() const {
    table_machines found;
    for (const auto& [name, machine] : group_->states->machines())
      if (keys::shared_table_in(*machine)) found.emplace(name, machine.get());
    return found;
  }

  /// A table of a partition has no shards before its first page.
  [[nodiscard]] bool has_shards(const keys::stored_table& table) const {
    return settings_.is_root || table.kept.migration_progress.is_partition;
  }

  /// The split of a partition cannot be cancelled once its child is founded. So a table that has grown too
  /// large since the check takes part nevertheless.
  [[nodiscard]] split_fitness fitness_of(const keys::stored_table& table, bool is_sealing) const {
    const auto fitness = keys::fitness_for_split(table);
    const bool has_grown = is_sealing && !settings_.is_root && fitness == split_fitness::too_large;
    return has_grown ? split_fitness::fit : fitness;
  }

  [[nodiscard]] std::string find_obstacle(bool is_sealing) const {
    for (const auto& [name, machine] : tables()) {
      const auto& table = *keys::shared_table_in(*machine);
      const auto fitness = has_shards(table) ? fitness_of(table, is_sealing) : split_fitness::fit;
      if (settings_.is_root ? fitness == split_fitness::moving_to_disk : fitness != split_fitness::fit)
        return describe_obstacle(name, fitness);
    }
    return {};
  }

  [[nodiscard]] std::string find_job_obstacle() const {
    const auto moving = find_moving_table(job_tables_in(*group_->states));
    return moving.empty() ? "" : describe_obstacle(moving, split_fitness::moving_to_disk);
  }

  split_reply seal_job_tables(std::uint32_t child) {
    if (state_.has_sealed_jobs) return {};
    if (auto obstacle = find_job_obstacle(); !obstacle.empty()) return {std::move(obstacle)};
    state_.has_sealed_jobs = true;
    store_seed(child, seal_jobs(job_tables_in(*group_->states)));
    return {};
  }

  split_reply seal(const split_command& command) {
    if ((state_.sealed & command.shards) != 0) return {};
    if ((state_.frozen & command.shards) == 0) {
      if (auto obstacle = find_obstacle(true); !obstacle.empty()) return {std::move(obstacle)};
      freeze(command.shards);
    }
    auto giving = tables();
    std::erase_if(giving, [&](const auto& entry) {
      return !keys::is_giving(*keys::shared_table_in(*entry.second), command.shards);
    });
    evict(giving, command.silent);
    split_reply reply;
    for (const auto& [name, machine] : giving)
      std::ranges::copy(keys::hosts_holding(*keys::shared_table_in(*machine), command.shards),
                        std::back_inserter(reply.holding));
    if (reply.holding.empty()) seal_shards(giving, command);
    return reply;
  }

  void freeze(migration::shard_mask shards) {
    for (const auto& [name, machine] : tables())
      keys::edit_shared_table(*machine, [&](keys::hosted_table& table) {
        if (has_shards(table) && fitness_of(table, true) == split_fitness::fit)
          keys::freeze_shards(table, shards);
      });
    state_.frozen |= shards;
    rows_.commit_soon();  // The commit during the pause is then small.
    publish();
  }

  void evict(const table_machines& giving, const std::vector<holder>& silent) {
    joint_command revocation;
    for (const auto& [name, machine] : giving)
      keys::edit_shared_table(*machine, [&](keys::hosted_table& table) {
        for (const auto& host : silent)
          if (keys::evict_silent(table, host)) revocation.revoked.push_back(host.id);
      });
    if (!revocation.revoked.empty()) group_->states->apply(joint_payload(revocation));
  }

  void seal_shards(const table_machines& giving, const split_command& command) {
    auto planted = make_seed(giving, command.shards);
    for (const auto& [name, machine] : giving)
      keys::edit_shared_table(*machine,
                              [&](keys::hosted_table& table) { keys::give_away(table, command.shards); });
    state_.sealed |= command.shards;
    store_seed(command.child, std::move(planted));
  }

  void store_seed(std::uint32_t child, seed planted) {
    if (!planted.prefixes.empty()) {
      planted.rows_at = rows_.current_slot();
      rows::touch_rows(rows_.changes());
      rows_.commit_soon();
    }
    state_.seeds[child] = std::make_shared<const seed>(std::move(planted));
    publish();
  }

  void drop(std::uint32_t child) {
    if (!state_.seeds.contains(child) ||
        !forget_jobs(job_tables_in(*group_->states), *state_.seeds.at(child)))
      return;
    const auto entry = state_.seeds.extract(child);
    const auto& planted = *entry.mapped();
    for (const auto& [name, machine] : tables())
      keys::edit_shared_table(*machine,
                              [&](keys::hosted_table& table) { keys::forget_shards(table, planted.shards); });
    for (const auto& prefix : planted.prefixes) rows::drop_range(rows_.changes(), rows::names_with(prefix));
    for (const auto& prefix : keys::entries_prefixes_of(planted.prefixes))
      rows::drop_tags(rows_.changes(), prefix, planted.shards);
    rows_.commit_soon();
    publish();
  }

  void publish() const {
    for (const auto& [name, machine] : tables()) keys::set_foreign_shards(*machine, state_.frozen);
    settings_.observe(state_);
  }

  /// A replica that replays its log must not show the jobs of an earlier time.
  bytes query_own(std::string_view question) const override {
    const auto query = decode_query(question);
    const auto sealed = job_tables_in(*group_->states);
    if (!query || !state_.keeps_jobs() || !sealed.contains(query->table)) return {};
    return encode_jobs_from(*sealed.at(query->table), query->from);
  }

  std::optional<bytes> save_own() const override {
    if (!state_.has_begun()) return std::nullopt;
    return encode(state_);
  }

  std::function<void()> read_own(std::optional<std::string_view> saved) override {
    const auto restored = saved ? decode_state(*saved) : split_state{};
    if (!restored) return nullptr;
    return [this, restored] {
      state_ = *restored;
      publish();
    };
  }

  const std::shared_ptr<group_contents> group_;
  split_state& state_ = group_->splits;
  rows::row_access& rows_;
  const split_settings settings_;
};

}  // namespace

std::unique_ptr<state_machine> with_splits(const machine_builder& build, state_hooks hooks,
                                           rows::row_access& rows, split_settings settings) {
  const auto group = std::make_shared<group_contents>();
  hooks.on_constructed = [group](named_machines& states) { group->states = &states; };
  hooks.on_created = [group, attach = std::move(hooks.on_created)](state_machine& machine) {
    attach(machine);
    keys::set_foreign_shards(machine, group->splits.frozen);
  };
  auto service = build(std::move(hooks));
  if (!group->states) return service;
  return std::make_unique<split_machine>(std::move(service), group, rows, std::move(settings));
}

}  // namespace bulwark::consensus::splits
