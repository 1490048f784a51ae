// SPDX-License-Identifier: BSD-3-Clause
#include "backup/backup_service.hpp"

#include "backup/backup_run.hpp"
#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "bulwark/consensus/replica_actor.hpp"
#include "bulwark/consensus/saved_state.hpp"
#include "log/snapshots/snapshot_format.hpp"
#include "partitions/partition_messages.hpp"

namespace bulwark::consensus::partitions {

namespace {

/// These limits free the disk space of backups that were abandoned.
constexpr duration capture_lifetime = std::chrono::minutes{60};
constexpr std::size_t open_backups_max = 3;

class backup_service final : public system_actor {
 public:
  backup_service(caf::actor_config& config, context_ptr context)
      : system_actor{config}, context_{std::move(context)} {}

  const char* name() const override { return "bulwark.backups"; }

  caf::behavior make_behavior() override {
    return handlers(
        this,
        [this](const take_backup& request) { return run_backup(context_, request.options).to_the_end(); },
        [this](const capture_request& request) { return serve(request); },
        [this](const discard_captures& request) { discard(request.backup); });
  }

  void on_exit() override {
    while (!backups_.empty()) discard(backups_.front());
  }

 private:
  /// The replica's thread sets the two flags, at the moment of which it saves the state.
  struct capture {
    std::filesystem::path file;
    std::atomic<bool> has_begun = false;
    std::atomic<bool> has_missed_cut = false;
    std::optional<caf::expected<replica_state>> result;
  };

  later<capture_reply> serve(const capture_request& request) {
    const std::pair key{request.backup, request.partition};
    if (!captures_.contains(key)) {
      const auto replica = context_->directory->find_local(request.partition, {});
      if (!replica || request.bytes_max > 0)
        return temporary_error("a replica has moved or restarted during the backup");
      if (!request.needs_cut || context_->directory->cuts[request.partition] == request.backup)
        begin(request, replica);
      return capture_reply{};
    }
    const auto& saved = *captures_.at(key);
    if (saved.has_missed_cut)
      return temporary_error("a partition was too slow to save its state during the pause");
    if (!saved.result)
      return capture_reply{saved.has_begun ? capture_stage::writing : capture_stage::waiting};
    if (!*saved.result) return temporary_error(explanation_of(saved.result->error()));
    const auto& state = **saved.result;
    if (!state.found) return temporary_error("a replica cannot save its state now");
    std::string piece(request.bytes_max, '\0');
    try {
      piece.resize(system_files()
                       .open(saved.file, open_mode::read)
                       ->read_at(piece, snapshot_header_bytes + request.offset));
    } catch (const std::system_error& problem) {
      return temporary_error(problem.what());
    }
    return capture_reply{capture_stage::complete, number(state.at), state.size, state.hash, std::move(piece)};
  }

  void begin(const capture_request& request, const caf::actor& replica) {
    if (std::ranges::count(backups_, request.backup) == 0) {
      if (backups_.size() == open_backups_max) discard(backups_.front());
      backups_.push_back(request.backup);
      delayed_send(this, capture_lifetime, discard_captures{request.backup});
    }
    const std::pair key{request.backup, request.partition};
    const auto saved = captures_[key] = std::make_shared<capture>();
    // The log removes files with this suffix when it opens.
    saved->file = context_->log_directory() / ("backup-" + std::to_string(request.backup) + '-' +
                                               std::to_string(request.partition) + ".tmp");
    const auto open = [saved, request, context = context_](slot at) {
      if (request.needs_cut && context->directory->cuts[request.partition] != request.backup)
        saved->has_missed_cut = true;
      else
        saved->has_begun = true;
      return std::shared_ptr{make_saved_state_writer(saved->file, context->node.self.cluster, at)};
    };
    ask<replica_state>(replica, capture_lifetime, get_state{{}, open, !is_simulated()})
        .start(this, [this, saved, key](caf::expected<replica_state> result) {
          saved->result.emplace(std::move(result));
          if (!captures_.contains(key)) remove_file(*saved);
        });
  }

  void discard(std::uint64_t backup) {
    std::erase(backups_, backup);
    for (std::uint32_t partition = 0; partition <= root_index; ++partition)
      if (const auto entry = captures_.extract({backup, partition})) remove_file(*entry.mapped());
  }

  static void remove_file(const capture& saved) try {
    system_files().remove(saved.file);
  } catch (const std::system_error& problem) {
    spdlog::warn("a temporary file of a backup stays until the node restarts: {}", problem.what());
  }

  const context_ptr context_;
  std::vector<std::uint64_t> backups_;  ///< The oldest comes first.
  std::map<std::pair<std::uint64_t, std::uint32_t>, std::shared_ptr<capture>> captures_;
};

}  // namespace

caf::actor spawn_backup_service(caf::actor_system& system, context_ptr context) {
  if (is_simulated()) return system.spawn<backup_service>(std::move(context));
  return system.spawn<backup_service, caf::detached>(std::move(context));
}

}  // namespace bulwark::consensus::partitions
