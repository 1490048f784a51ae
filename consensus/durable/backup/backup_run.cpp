// SPDX-License-Identifier: BSD-3-Clause
#include "backup/backup_run.hpp"

#include <set>

#include "backup/backup_format.hpp"
#include "bulwark/consensus/core/wire.hpp"
#include "log/random_not_zero.hpp"
#include "partitions/partition_messages.hpp"
#include "partitions/repetition.hpp"
#include "partitions/splits/split_driver.hpp"

namespace bulwark::consensus::partitions {

namespace {

using namespace std::chrono_literals;

constexpr duration capture_request_timeout = 30s;
constexpr duration capture_poll_period = 5ms;
constexpr duration cut_timeout = 2s;
constexpr std::uint32_t backup_piece_bytes = 1U << 20;
constexpr retry_options backup_retries{
    .tries = 8, .delays = {.initial = 200ms, .max = 2s}, .is_repeatable = true};

later<bool> poll_again() {
  return wait_for(capture_poll_period).then([] { return false; });
}

/// One attempt of a backup, with an ID of its own. Its control commands are never repeated, because a
/// repeated `begin` could hide that a pause had ended.
class backup_attempt : public std::enable_shared_from_this<backup_attempt> {
 public:
  backup_attempt(context_ptr context, backup_options options)
      : context_{std::move(context)}, options_{std::move(options)} {}

  later<snapshot_id> run() {
    if (auto problem = choose_sources()) return problem;
    const auto self = shared_from_this();
    return (options_.is_rescue ? begin_captures() : capture_cut())
        .then([self] { return repeat_until_done([self] { return self->copy_piece(); }); })
        .then([self] {
          self->discard();
          return self->output_->id();
        })
        .reads_only()
        .otherwise([self](const caf::error& error) {
          self->discard();
          return error;
        });
  }

 private:
  struct source {
    std::uint32_t partition;
    caf::actor node;
  };

  caf::error choose_sources() {
    const auto& directory = *context_->directory;
    sources_.push_back({root_index, context_->backups});
    std::string missing;
    for (std::uint32_t partition = 0; partition <= shards_.count; ++partition) {
      const auto node =
          options_.is_rescue ? directory.census()->most_advanced(partition) : directory.leader_of(partition);
      const auto receiver =
          node == directory.self() ? context_->backups : directory.endpoints().find(node, partition_endpoint);
      if (receiver)
        sources_.push_back({partition, receiver});
      else if (!options_.is_rescue && (!is_founded(partition) || map_.is_unfinished(partition)))
        left_out_.insert(partition);
      else if (!is_unused(partition))
        missing += ' ' + directory.name_of(partition);
    }
    if (const auto child = shards_.count + 1; options_.is_rescue && is_founded(child) && !is_unused(child))
      missing += ' ' + directory.name_of(child);
    if (missing.empty() || options_.skips_lost_partitions) return {};
    if (!options_.is_rescue)
      return temporary_error("these partitions have no leader:" + missing +
                             "; start their nodes, or rescue what is left with --from NODE");
    return temporary_error("no running node has these partitions:" + missing +
                           "; start their nodes, or give up their data with --skip-lost-partitions");
  }

  /// A partition without tables has an empty log, which looks like that of a lost disk. So does one whose
  /// parent still has its shards.
  [[nodiscard]] bool is_unused(std::uint32_t partition) const {
    if (!options_.is_rescue) return false;
    const auto& directory = *context_->directory;
    if (map_.is_unfinished(partition)) {
      const auto parent = shards_.parent_of(partition);
      return directory.find_local(parent, {}) &&
             !directory.splits_of(parent).has_sealed(shards_.first_shards_of(partition));
    }
    return std::ranges::count(context_->tables, partition != shards_.jobs(), &movable_table::has_keys) == 0;
  }

  /// A partition is founded only once all of its first nodes are up. One that the map does not have counts as
  /// founded if the node has heard of it.
  [[nodiscard]] bool is_founded(std::uint32_t partition) const {
    return partition < map_.partitions.size() ? map_.partitions[partition].is_founded()
                                              : partition <= shards_.count;
  }

  /// Fails unless the partitions that are left out have had no data so far. The layout comes from the replica
  /// whose capture has begun, so it is no older than that capture, unless the replica has restarted and
  /// forgotten the cut.
  [[nodiscard]] later<done> confirm_left_out() const {
    const auto layout = context_->directory->layout();
    const auto& map = layout->map;
    const auto too_late = temporary_error("a partition was created during the backup");
    if (context_->directory->cuts[root_index] != id_) return too_late;
    const auto require_unsealed = [too_late](const splits::split_reply& parent) -> later<done> {
      if (parent.is_sealed) return too_late;
      return done{};
    };
    std::vector<later<done>> checks;
    for (std::uint32_t index = 0; index < map.partitions.size(); ++index) {
      if ((index <= shards_.count && !left_out_.contains(index)) || !map.partitions[index].is_founded())
        continue;
      if (!map.is_unfinished(index)) return too_late;
      const splits::split_command check{splits::split_step::check, index, shards_.first_shards_of(index)};
      checks.push_back(splits::submit_split(*context_, shards_.parent_of(index), check)
                           .reads_only()
                           .then(require_unsealed)
                           .reads_only());
    }
    return when_all(std::move(checks)).then([](const std::vector<done>&) {}).reads_only();
  }

  /// Waits for all partitions, and then fails if any of them has failed.
  later<done> control_partitions(const bytes& command) const {
    const auto failure = std::make_shared<caf::error>();
    const auto remember = [failure](const caf::error& error) {
      *failure = error;
      return done{};
    };
    std::vector<later<done>> tasks;
    for (std::uint32_t partition = 0; partition <= shards_.count; ++partition)
      if (!left_out_.contains(partition))
        tasks.push_back(context_->control(partition, command).otherwise(remember).reads_only());
    return when_all(std::move(tasks))
        .then([failure](const std::vector<done>&) -> later<done> {
          if (*failure) return *failure;
          return done{};
        })
        .reads_only();
  }

  /// All partitions are paused when the root is captured, so the backup shows one real moment.
  later<done> capture_cut() {
    const auto self = shared_from_this();
    const auto resume = control_partitions(placement::end_cut_command(id_));
    const auto resume_and_fail = [resume](const caf::error& error) {
      return resume.otherwise([](const caf::error&) { return done{}; }).reads_only().then([error] {
        return later<done>{error};
      });
    };
    return control_partitions(placement::begin_cut_command(id_))
        .then([self] { return self->context_->control(root_index, placement::begin_cut_command(self->id_)); })
        .reads_only()
        .then([self] { return self->begin_captures(); })
        .reads_only()
        .then([self] { return self->confirm_left_out(); })
        .within(cut_timeout)
        .reads_only()
        .otherwise(resume_and_fail)
        .then([resume] { return later<done>{resume}; });
  }

  later<capture_reply> ask_capture(const source& group, std::uint32_t bytes_max) const {
    return ask(group.node, capture_request_timeout,
               capture_request{id_, group.partition, !options_.is_rescue, copied_.size(), bytes_max})
        .reads_only();
  }

  later<done> begin_captures() const {
    const auto has_begun = [](const capture_reply& reply) {
      return reply.stage == capture_stage::waiting ? poll_again() : later<bool>{true};
    };
    std::vector<later<done>> tasks;
    tasks.reserve(sources_.size());
    for (const auto& group : sources_)
      tasks.push_back(repeat_until_done(
          [request = ask_capture(group, 0), has_begun] { return request.then(has_begun); }));
    return when_all(std::move(tasks)).then([](const std::vector<done>&) {}).reads_only();
  }

  /// Yields whether the backup is complete.
  later<bool> copy_piece() {
    return ask_capture(sources_[next_source_], backup_piece_bytes)
        .then([self = shared_from_this()](const capture_reply& reply) -> later<bool> {
          if (reply.stage != capture_stage::complete) return poll_again();
          try {
            return self->write_piece(reply);
          } catch (const log_failure& failure) {
            return caf::make_error(caf::sec::invalid_argument, std::string{failure.what()});
          }
        });
  }

  later<bool> write_piece(const capture_reply& reply) {
    bytes header;
    if (!output_) {
      output_ = options_.open(slot{reply.slot});
      header = backup_mark;
      if (shards_.count == shards_.first_count)
        wire_writer{header}.write(backup_version, shards_.count);
      else
        wire_writer{header}.write(backup_version_with_splits, static_cast<std::uint16_t>(shards_.count),
                                  static_cast<std::uint16_t>(shards_.first_count));
    }
    if (copied_.size() == 0) wire_writer{header}.write(sources_[next_source_].partition, reply.size);
    output_->append(header + reply.piece);
    copied_.add(reply.piece);
    if (copied_.size() < reply.size && !reply.piece.empty()) return false;
    if (std::exchange(copied_, {}).hash() != reply.hash)
      return temporary_error("the copy of a partition does not match its checksum");
    if (++next_source_ < sources_.size()) return false;
    output_->seal();
    return true;
  }

  void discard() const {
    for (const auto& group : sources_) caf::anon_send(group.node, discard_captures{id_});
  }

  const context_ptr context_;
  const backup_options options_;
  const shard_layout shards_ = context_->directory->shards();
  const placement::partition_map map_ = context_->directory->layout()->map;
  const std::uint64_t id_ = random_not_zero();
  std::vector<source> sources_;
  std::set<std::uint32_t> left_out_;  ///< These partitions have not begun yet.
  std::shared_ptr<snapshot_writer> output_;
  std::size_t next_source_ = 0;
  snapshot_hasher copied_;  ///< Covers the section that is being copied.
};

/// A new partition without a leader makes attempts fail in several ways, none of which names the cause.
later<snapshot_id> mention_split(const context_ptr& context, const caf::error& error) {
  const bool is_temporary = error == service_error::not_handled || error == caf::sec::request_timeout;
  if (!is_temporary || context->directory->layout()->map.splits.unfinished.empty()) return error;
  return temporary_error(explanation_of(error) +
                         "; a partition is being created, so try again once `status` no longer says so");
}

}  // namespace

later<snapshot_id> run_backup(const context_ptr& context, const backup_options& options) {
  // A node that has just started must hear from the others before it chooses among their replicas.
  const auto delay = options.is_rescue ? placement::summary_lifetime : duration::zero();
  const auto attempt = [=] { return std::make_shared<backup_attempt>(context, options)->run(); };
  auto attempts = later<done>{done{}}.then(attempt).retry(backup_retries).reads_only();
  if (!options.is_rescue) attempts = attempts.otherwise(std::bind_front(mention_split, context));
  return wait_for(delay).reads_only().then([attempts] { return later<snapshot_id>{attempts}; });
}

}  // namespace bulwark::consensus::partitions
