// SPDX-License-Identifier: BSD-3-Clause
#include "backup/backup_service.hpp"

#include <algorithm>

#include "backup/archive_messages.hpp"
#include "backup/backup_run.hpp"
#include "backup/logged_slots.hpp"
#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "bulwark/consensus/log_store_actor.hpp"
#include "bulwark/consensus/replica_actor.hpp"
#include "bulwark/consensus/saved_state.hpp"
#include "log/snapshots/snapshot_format.hpp"
#include "partitions/partition_messages.hpp"

namespace bulwark::consensus::partitions {

namespace {

/// These limits free the disk space of backups that were abandoned.
constexpr duration capture_lifetime = std::chrono::minutes{60};
constexpr duration unread_base_lifetime = std::chrono::minutes{5};
constexpr std::size_t open_backups_max = 3;

[[maybe_unused]] const bool knows_archive_messages =
    bulwark::detail::declare_block<archive_wire::bulwark_messages>("bulwark's continuous backups");

later<archive_wire::log_piece> read_own_log(const context_ptr& context,
                                            const archive_wire::read_log& request) {
  using archive_wire::log_piece;
  constexpr duration timeout = std::chrono::seconds{8};
  constexpr std::size_t piece_bytes = 1u << 20;
  const auto group = context->log_group_of(request.group);
  const auto port = context->options.storage->port_of_group(context->directory->name_of(request.group));
  if (!group || !port) return log_piece{.is_gone = true};
  const slot first{request.first};
  const auto log = request.group == root_index ? context->root_log : context->log;
  const auto encode = [=](const log_entries& found) -> later<log_piece> {
    if (context->log_group_of(request.group) != group) return log_piece{.is_gone = true};
    if (found.entries.empty() || found.entries.front().at != first)
      return ask<log_start>(log, timeout, log_find_start{*group}).then([first](log_start start) {
        return log_piece{.is_gone = start.kept >= first};
      });
    log_piece piece;
    for (const auto& entry : found.entries) append_logged_slot(piece.slots, entry.what);
    return piece;
  };
  // Later slots may have values that were accepted but never chosen.
  const auto last = port->logged();
  if (last < first) return encode({});
  return ask<log_entries>(log, timeout, log_read{*group, first, last, piece_bytes}).reads_only().then(encode);
}

/// Gives up before the copy takes the space that the log needs.
class base_writer final : public snapshot_writer {
 public:
  base_writer(std::unique_ptr<snapshot_writer> file, context_ptr context)
      : file_{std::move(file)}, context_{std::move(context)} {}

  void append(std::string_view piece) override {
    if (rows::is_too_full_for_backups(context_->node.log, *context_->options.storage->status(), id().total))
      throw log_failure{log_error::failed, "the disk of n" + std::to_string(context_->directory->self()) +
                                               " has no room for a temporary copy of its data"};
    file_->append(piece);
  }
  void seal() override { file_->seal(); }
  void publish() override { file_->publish(); }
  [[nodiscard]] snapshot_id id() const override { return file_->id(); }

 private:
  const std::unique_ptr<snapshot_writer> file_;
  const context_ptr context_;
};

class backup_service final : public system_actor {
 public:
  backup_service(caf::actor_config& config, context_ptr context)
      : system_actor{config}, context_{std::move(context)} {}

  const char* name() const override { return "bulwark.backups"; }

  caf::behavior make_behavior() override {
    return handlers(
        this,
        [this](const take_backup& request) { return run_backup(context_, request.options).to_the_end(); },
        [this](const capture_request& request) { return serve(request, false); },
        [this](const archive_wire::capture_base& base) { return serve(base.request, true); },
        [this](const archive_wire::read_log& request) { return read_own_log(context_, request); },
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
    instant last_read{};
  };

  later<capture_reply> serve(const capture_request& request, bool is_base) {
    const std::pair key{request.backup, request.partition};
    if (!captures_.contains(key)) {
      const auto replica = context_->directory->find_local(request.partition, {});
      if (!replica || request.bytes_max > 0)
        return temporary_error("a replica has moved or restarted during the backup");
      if (!request.needs_cut || context_->directory->cuts[request.partition] == request.backup)
        begin(request, replica, is_base);
      return capture_reply{};
    }
    auto& saved = *captures_.at(key);
    saved.last_read = clock().now();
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

  void begin(const capture_request& request, const caf::actor& replica, bool is_base) {
    if (!std::ranges::contains(backups_, request.backup)) {
      // Only one node writes the archive, so an earlier base has been abandoned.
      if (is_base) discard(std::exchange(base_, request.backup));
      const auto others = backups_.size() - std::ranges::count(backups_, base_);
      if (!is_base && others == open_backups_max) discard(backups_[backups_.front() == base_ ? 1 : 0]);
      backups_.push_back(request.backup);
      if (!is_base) delayed_send(this, capture_lifetime, discard_captures{request.backup});
    }
    const std::pair key{request.backup, request.partition};
    const auto saved = captures_[key] = std::make_shared<capture>();
    // The log removes files with this suffix when it opens.
    const auto folder =
        request.partition == root_index && is_base ? context_->node.log : context_->log_directory();
    saved->file = folder / ("backup-" + std::to_string(request.backup) + '-' +
                            std::to_string(request.partition) + ".tmp");
    const auto open = [saved, request, is_base,
                       context = context_](slot at) -> std::shared_ptr<snapshot_writer> {
      if (request.needs_cut && context->directory->cuts[request.partition] != request.backup)
        saved->has_missed_cut = true;
      else
        saved->has_begun = true;
      auto file = make_saved_state_writer(saved->file, context->node.self.cluster, at);
      if (!is_base) return file;
      return std::make_shared<base_writer>(std::move(file), context);
    };
    if (is_base) discard_when_unread(key);
    ask<replica_state>(replica, capture_lifetime, get_state{{}, open, !is_simulated(), is_base})
        .start(this, [this, saved, key](caf::expected<replica_state> result) {
          saved->result.emplace(std::move(result));
          if (!captures_.contains(key)) remove_file(*saved);
        });
  }

  /// The upload of a base may take any time.
  void discard_when_unread(std::pair<std::uint64_t, std::uint32_t> key) {
    bulwark::detail::wait_then(this, unread_base_lifetime, [this, key] {
      if (!captures_.contains(key)) return;
      if (clock().now() - captures_.at(key)->last_read >= unread_base_lifetime) return discard(key.first);
      discard_when_unread(key);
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
  std::uint64_t base_ = 0;              ///< This is the ID of the latest base.
  std::vector<std::uint64_t> backups_;  ///< The oldest comes first.
  std::map<std::pair<std::uint64_t, std::uint32_t>, std::shared_ptr<capture>> captures_;
};

}  // namespace

caf::actor spawn_backup_service(caf::actor_system& system, context_ptr context) {
  if (is_simulated()) return system.spawn<backup_service>(std::move(context));
  return system.spawn<backup_service, caf::detached>(std::move(context));
}

}  // namespace bulwark::consensus::partitions
