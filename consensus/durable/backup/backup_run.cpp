// SPDX-License-Identifier: BSD-3-Clause
#include "backup/backup_run.hpp"

#include <algorithm>

#include "backup/backup_cut.hpp"
#include "backup/backup_format.hpp"
#include "bulwark/consensus/core/wire.hpp"
#include "partitions/partition_messages.hpp"
#include "partitions/repetition.hpp"

namespace bulwark::consensus::partitions {

namespace {

using namespace std::chrono_literals;

constexpr duration capture_request_timeout = 30s;
constexpr duration capture_poll_period = 5ms;
constexpr std::uint32_t backup_piece_bytes = 1U << 20;
constexpr retry_options backup_retries{
    .tries = 8, .delays = {.initial = 200ms, .max = 2s}, .is_repeatable = true};

later<bool> poll_again() {
  return wait_for(capture_poll_period).then([] { return false; });
}

/// One attempt of a backup, with an ID of its own.
class backup_attempt : public std::enable_shared_from_this<backup_attempt> {
 public:
  backup_attempt(context_ptr context, backup_options options)
      : context_{std::move(context)}, options_{std::move(options)} {}

  later<snapshot_id> run() {
    if (auto problem = choose_sources()) return problem;
    const auto self = shared_from_this();
    return (options_.is_rescue ? begin_captures() : cut_->run(begin_captures()))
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
      else if (options_.is_rescue ? !is_unused(partition) : !cut_->try_leave_out(partition))
        missing += ' ' + directory.name_of(partition);
    }
    if (const auto child = shards_.count + 1;
        options_.is_rescue && cut_->is_founded(child) && !is_unused(child))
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
    const auto& directory = *context_->directory;
    if (cut_->map.is_unfinished(partition)) {
      const auto parent = shards_.parent_of(partition);
      return directory.find_local(parent, {}) &&
             !directory.splits_of(parent).has_sealed(shards_.first_shards_of(partition));
    }
    return !std::ranges::contains(context_->tables, partition != shards_.jobs(), &movable_table::has_keys);
  }

  later<capture_reply> ask_capture(const source& group, std::uint32_t bytes_max) const {
    return ask(group.node, capture_request_timeout,
               capture_request{cut_->id, group.partition, !options_.is_rescue, copied_.size(), bytes_max})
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
      header = backup_header(shards_);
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
    for (const auto& group : sources_) caf::anon_send(group.node, discard_captures{cut_->id});
  }

  const context_ptr context_;
  const backup_options options_;
  const std::shared_ptr<backup_cut> cut_ = std::make_shared<backup_cut>(context_);
  const shard_layout shards_ = cut_->shards;
  std::vector<source> sources_;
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
