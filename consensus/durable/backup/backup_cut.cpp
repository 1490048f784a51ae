// SPDX-License-Identifier: BSD-3-Clause
#include "backup/backup_cut.hpp"

#include "bulwark/actors/cluster_time.hpp"
#include "log/random_not_zero.hpp"
#include "partitions/splits/split_driver.hpp"

namespace bulwark::consensus::partitions {

namespace {

constexpr duration cut_timeout = std::chrono::seconds{2};

}  // namespace

backup_cut::backup_cut(context_ptr context)
    : id{random_not_zero()},
      shards{context->directory->shards()},
      map{context->directory->layout()->map},
      context_{std::move(context)} {}

bool backup_cut::is_founded(std::uint32_t partition) const {
  return partition < map.partitions.size() ? map.partitions[partition].is_founded()
                                           : partition <= shards.count;
}

bool backup_cut::try_leave_out(std::uint32_t partition) {
  if (is_founded(partition) && !map.is_unfinished(partition)) return false;
  left_out_.insert(partition);
  return true;
}

/// Fails unless the partitions that are left out have had no data so far. The layout comes from the replica
/// whose capture has begun, so it is no older than that capture, unless the replica has restarted and
/// forgotten the cut.
later<done> backup_cut::confirm_left_out() const {
  const auto layout = context_->directory->layout();
  const auto& current = layout->map;
  const auto too_late = temporary_error("a partition was created during the backup");
  if (context_->directory->cuts[root_index] != id || (shards.count == 0 && !current.partitions.empty()))
    return too_late;
  const auto require_unsealed = [too_late](const splits::split_reply& parent) -> later<done> {
    if (parent.is_sealed) return too_late;
    return done{};
  };
  std::vector<later<done>> checks;
  for (std::uint32_t index = 0; index < current.partitions.size(); ++index) {
    if ((index <= shards.count && !left_out_.contains(index)) || !current.partitions[index].is_founded())
      continue;
    if (!current.is_unfinished(index)) return too_late;
    const splits::split_command check{splits::split_step::check, index, shards.first_shards_of(index)};
    checks.push_back(splits::submit_split(*context_, shards.parent_of(index), check)
                         .reads_only()
                         .then(require_unsealed)
                         .reads_only());
  }
  return when_all(std::move(checks)).then([](const std::vector<done>&) {}).reads_only();
}

/// Waits for all partitions, and then fails if any of them has failed.
later<done> backup_cut::control_partitions(const bytes& command) const {
  const auto failure = std::make_shared<caf::error>();
  const auto remember = [failure](const caf::error& error) {
    *failure = error;
    return done{};
  };
  std::vector<later<done>> tasks;
  for (std::uint32_t partition = 0; shards.count > 0 && partition <= shards.count; ++partition)
    if (!left_out_.contains(partition))
      tasks.push_back(context_->control(partition, command).otherwise(remember).reads_only());
  return when_all(std::move(tasks))
      .then([failure](const std::vector<done>&) -> later<done> {
        if (*failure) return *failure;
        return done{};
      })
      .reads_only();
}

later<done> backup_cut::run(const later<done>& while_paused) {
  const auto self = shared_from_this();
  const auto resume = control_partitions(placement::end_cut_command(id));
  const auto resume_and_fail = [resume](const caf::error& error) {
    return resume.otherwise([](const caf::error&) { return done{}; }).reads_only().then([error] {
      return later<done>{error};
    });
  };
  const auto mark_root = [self] {
    self->time_ms_ = cluster_time(self->context_->manager->home_system()).likely_ms;
    return self->context_->control(root_index, placement::begin_cut_command(self->id));
  };
  return control_partitions(placement::begin_cut_command(id))
      .then(mark_root)
      .reads_only()
      .then([while_paused] { return later<done>{while_paused}; })
      .reads_only()
      .then([self] { return self->confirm_left_out(); })
      .within(cut_timeout)
      .reads_only()
      .otherwise(resume_and_fail)
      .then([resume] { return later<done>{resume}; });
}

}  // namespace bulwark::consensus::partitions
