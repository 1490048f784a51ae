// SPDX-License-Identifier: BSD-3-Clause
#include "node_backups.hpp"

#include <caf/all.hpp>

#include "archiver.hpp"
#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "enrollment/registry_machine.hpp"
#include "lease/work_pause.hpp"
#include "migration/table_hooks.hpp"
#include "node/audit/audit_machine.hpp"
#include "node/member_children.hpp"
#include "writer_thread.hpp"

namespace bulwark::backups {

node_backups::node_backups(caf::actor_system& system) : board_{std::make_shared<backup_board>()} {
  board_->archiver = make_stable_ref(system, {.name = "archiver", .hold_max = 16});
  consensus::work_pause::of_this_node().is_unknown = true;
}

void node_backups::on_group_known() { consensus::work_pause::of_this_node().is_unknown = false; }

std::unique_ptr<consensus::state_machine> node_backups::extend(
    std::unique_ptr<consensus::state_machine> service) const {
  return with_backup_state(std::move(service), [board = board_](const backup_state& state) {
    {
      const std::lock_guard guard{board->mutex};
      if (state.version <= board->state.version) return;  // A restarted replica replays its log.
      board->state = state;
    }
    consensus::work_pause::of_this_node().is_ordered = state.is_work_paused;
    board->source.value().keep_logs_after(state.settings.is_on ? std::optional{state.progress.archived}
                                                               : std::nullopt);
    if (!board->is_announced.exchange(true)) caf::anon_send(board->archiver, backups_changed{});
  });
}

child node_backups::attach(const consensus::node_branches& branches,
                           const std::vector<consensus::replicated_state>& states) const {
  board_->source.emplace(branches.services());
  const archiver_options options{board_, branches.replica(), has_own_states(states)};
  return consensus::member_child(
      "archiver", board_->archiver,
      [options](caf::actor_system& system, const caf::actor&) { return spawn_archiver(system, options); });
}

void node_backups::add_status(nlohmann::json& status, bool is_brief) const {
  const auto state = board_->latest();
  if (state.settings_version == 0 && !state.is_work_paused) return;
  status["backups"] =
      describe_backups(state, cluster_time().likely_ms, board_->source.value().is_partitioned());
  if (!is_brief) status["backups"]["settings"] = state.settings;
}

std::unique_ptr<consensus::state_machine> with_platform_machines(
    std::unique_ptr<consensus::state_machine> primary) {
  const auto ignore = [](const auto&) {};
  return node::with_registry(node::with_audit_log(with_backup_state(std::move(primary), ignore)), ignore);
}

bool has_own_states(const std::vector<consensus::replicated_state>& states) {
  return std::ranges::any_of(states,
                             [](const auto& state) { return !consensus::rows::may_have_rows(state.name); });
}

}  // namespace bulwark::backups
