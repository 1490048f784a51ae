// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/replica_actor.hpp"
#include "keyed/hosted_table.hpp"
#include "log/random_not_zero.hpp"
#include "migration/movable_tables.hpp"
#include "partitions/partition_messages.hpp"

namespace bulwark::consensus::partitions {

namespace {

/// A step delays the other commands of its group by about a millisecond.
constexpr std::uint32_t disk_step_bytes = 256u << 10;
constexpr duration disk_step_pause = std::chrono::milliseconds{10};
constexpr duration disk_step_timeout = std::chrono::seconds{10};

/// Returns whether every host has had an answer since `earlier`, and so knows of version 7. A host that does
/// not would have to start again, because its saves need reads.
bool have_hosts_renewed(const std::vector<holder>& earlier, const std::vector<holder>& hosts) {
  return std::ranges::all_of(hosts, [&](const holder& host) {
    const auto before = std::ranges::find(earlier, host.id, &holder::id);
    return before == earlier.end() || host.turn >= before->turn + 2;
  });
}

class disk_mover final : public system_actor {
 public:
  disk_mover(caf::actor_config& config, context_ptr context)
      : system_actor{config}, context_{std::move(context)} {}

  const char* name() const override { return "bulwark.disk_mover"; }

  caf::behavior make_behavior() override {
    send(this, partitions_changed{});
    return {[this](partitions_changed) {
      delayed_send(this, holder_renewal, partitions_changed{});
      if (!is_upgrade_finalized()) return;
      ask<replica_report>(context_->directory->find_local(root_index, {}), holder_renewal,
                          get_replica_status{})
          .start(this, [this](const caf::expected<replica_report>& root) {
            leads_root_ = root && root->leader == context_->directory->self();
            advance_all(root_index);
          });
      for (std::uint32_t partition = 0; partition <= context_->directory->count(); ++partition)
        advance_all(partition);
    }};
  }

 private:
  struct table_move {
    std::uint32_t group = 0;
    std::string table;
    bool is_running = false, is_finished = false, may_begin = false, has_taken_step = false;
    /// The table had these when it was first seen in version 7.
    std::optional<std::vector<holder>> first_hosts{};
  };

  void advance_all(std::uint32_t group) {
    for (const auto& table : context_->tables) {
      auto& move = moves_.try_emplace({group, table.name}, table_move{group, table.name}).first->second;
      if (!move.is_running) advance(move);
    }
  }

  void advance(table_move& move) {
    const auto& directory = *context_->directory;
    const bool leads = move.group == root_index ? leads_root_ : directory.leads(move.group);
    const auto table = directory.find_local(move.group, move.table);
    move.is_running = leads && table && !move.is_finished && has_room();
    if (!move.is_running) return;
    ask(table, disk_step_timeout, keys::move_rows{move.may_begin ? random_not_zero() : 0, disk_step_bytes})
        .start(this, [this, &move](const caf::expected<keys::move_progress>& progress) {
          move.is_running = progress && goes_on(move, *progress);
          if (move.is_running)
            bulwark::detail::wait_then(this, disk_step_pause, [this, &move] { advance(move); });
        });
  }

  [[nodiscard]] bool has_room() const {
    return !storage_.changes().is_half_used() && !storage_.status()->is_disk_short;
  }

  /// Returns whether the next step should follow at once.
  bool goes_on(table_move& move, const keys::move_progress& progress) const {
    move.is_finished =
        progress.phase == keys::row_phase::disk || (progress.is_leaving && move.group == root_index);
    if (progress.phase == keys::row_phase::disk && (move.may_begin || move.has_taken_step))
      spdlog::info("the state {} of the group {} has moved to disk", move.table,
                   context_->directory->name_of(move.group));
    if (move.is_finished) return false;
    move.has_taken_step = progress.phase != keys::row_phase::memory;
    if (move.has_taken_step) return true;
    if (!progress.knows_rows || move.may_begin || progress.is_leaving) return false;
    if (!move.first_hosts) move.first_hosts = progress.hosts;
    move.may_begin = have_hosts_renewed(*move.first_hosts, progress.hosts);
    return move.may_begin;
  }

  const context_ptr context_;
  const rows::node_storage& storage_ = *context_->options.storage;
  std::map<std::pair<std::uint32_t, std::string>, table_move> moves_;
  bool leads_root_ = false;
};

}  // namespace

caf::actor spawn_disk_mover(caf::actor_system& system, context_ptr context) {
  return system.spawn<disk_mover>(std::move(context));
}

}  // namespace bulwark::consensus::partitions
