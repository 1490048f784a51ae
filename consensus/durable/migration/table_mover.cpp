// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "keyed/hosted_table.hpp"
#include "log/random_not_zero.hpp"
#include "migration/movable_tables.hpp"
#include "partitions/partition_messages.hpp"
#include "storage/keys/disk_pages.hpp"
#include "workflows/workflow_messages.hpp"

namespace bulwark::consensus::partitions {

namespace {

using namespace std::chrono_literals;

constexpr duration migration_step_timeout = 3s;
constexpr duration progress_poll_period = 50ms;
constexpr duration release_poll_period = 5ms;
/// After this time, a shard whose handler is slow no longer delays the other shards.
constexpr duration release_wait_max = 1s;
/// A partition that has failed a step is left alone for this long, so that the others go on. The time doubles
/// with each further failure, because the page may still be on its way.
constexpr duration partition_backoff = 300ms;
constexpr unsigned backoff_doublings_max = 4;
constexpr int snapshot_prompts = 3;
constexpr duration snapshot_prompt_period = 1s;

class table_mover final : public system_actor {
 public:
  table_mover(caf::actor_config& config, context_ptr context, movable_table table)
      : system_actor{config}, context_{std::move(context)}, table_{std::move(table)} {}

  const char* name() const override { return "bulwark.table_mover"; }

  caf::behavior make_behavior() override {
    send(this, partitions_changed{});
    return {[this](partitions_changed) { advance(); }};
  }

 private:
  [[nodiscard]] partition_directory& directory() const { return *context_->directory; }
  [[nodiscard]] caf::actor table_in(std::uint32_t partition) {
    return directory().proxy_of(system(), partition, table_.name);
  }
  [[nodiscard]] std::uint32_t partition_of(std::uint32_t shard) const {
    return table_.has_keys ? directory().shards().partition_of(shard) : directory().shards().jobs();
  }

  /// Progress only grows, so the reply to one step is as good as a new read for choosing the next.
  later<migration::progress> progress_in(std::uint32_t partition) {
    if (known_.contains(partition)) return known_.at(partition);
    return ask(table_in(partition), migration_step_timeout, migration::read_progress{})
        .then([this, partition](const migration::progress& found) { return known_[partition] = found; });
  }

  later<bulwark::done> read_again_after(duration delay) {
    known_.clear();
    return wait_for(delay);
  }

  void advance() {
    progress_in(root_index)
        .then([this](const migration::progress& root) { return continue_from(root); })
        .otherwise([this](const caf::error&) { return read_again_after(progress_poll_period); })
        .start(this, [this](const caf::expected<bulwark::done>&) {
          if (!is_finished_) advance();
        });
  }

  later<bulwark::done> continue_from(const migration::progress& root) {
    directory().note_moved(table_.name, root.moved);
    auto remaining = (table_.has_keys ? migration::all_shards : migration::mask_of(0)) & ~root.erased;
    is_finished_ = remaining == 0 && directory().layout()->migrated_tables.contains(table_.name);
    if (is_finished_ || !directory().leads_root) return read_again_after(progress_poll_period);
    if (remaining == 0)
      return context_->control(root_index, placement::set_migrated_command(table_.name, true)).then([this] {
        spdlog::info("the state {} has moved to the partitions", table_.name);
        known_.clear();
        return prompt_snapshots(snapshot_prompts);
      });

    const auto now = clock().now();
    for (std::uint32_t shard = 0; shard < keys::shard_count; ++shard)
      if (const auto partition = partition_of(shard);
          directory().leader_of(partition) == 0 || now < retry_at_[partition])
        remaining &= ~migration::mask_of(shard);
    const auto chosen = migration::choose_shard(root, remaining, now - last_freeze_ > release_wait_max);
    if (!chosen) return read_again_after(progress_poll_period);
    // The partition is asked first, so that no shard is frozen while it cannot be copied.
    const auto partition = partition_of(*chosen);
    if (!migration::contains(root.frozen, *chosen)) known_.erase(partition);
    return progress_in(partition)
        .then([=, this](const migration::progress& target) { return take_step(root, target, *chosen); })
        .then([this, partition] { failures_[partition] = 0; })
        .otherwise([this, partition](const caf::error&) {
          known_.clear();
          retry_at_[partition] = clock().now() + partition_backoff * (1 << std::min(failures_[partition]++,
                                                                                    backoff_doublings_max));
          return bulwark::done{};
        });
  }

  /// The root replaces its two snapshots only after further commands, and may be idle from now on. This
  /// command changes nothing, because no cut has the number 0.
  later<bulwark::done> prompt_snapshots(int count) {
    if (count == 0) return bulwark::done{};
    return wait_for(snapshot_prompt_period)
        .then([this] { return context_->submit_to(root_index, placement::end_cut_command(0)); })
        .then([this, count](const std::string&) { return prompt_snapshots(count - 1); });
  }

  later<bulwark::done> take_step(const migration::progress& root, const migration::progress& target,
                                 std::uint32_t shard) {
    using migration::action;
    const auto next = migration::next_action(root, target, shard);
    if (next == action::wait) {
      known_.erase(root_index);
      return wait_for(release_poll_period);
    }
    if (next == action::copy && table_.has_keys) return copy_keys(target.next_in(shard));
    if (next == action::copy) return copy_jobs(target.next_in(shard));
    if (next == action::freeze) return freeze(shard);
    return apply_in(next == action::open ? partition_of(shard) : root_index, migration::step{next, shard});
  }

  /// A table refuses this while it is moving to disk.
  later<bulwark::done> freeze(std::uint32_t shard) {
    last_freeze_ = clock().now();
    return ask(table_in(root_index), migration_step_timeout,
               migration::step{migration::action::freeze, shard})
        .then([this, shard](const migration::progress& root) -> later<bulwark::done> {
          known_[root_index] = root;
          if (migration::contains(root.frozen, shard)) return bulwark::done{};
          return temporary_error("the table is moving to disk");
        });
  }

  /// Rows that come from disk must not arrive in memory.
  later<bulwark::done> copy_keys(const migration::position& from) {
    if (from.section != keys::disk_section || !from.key.empty()) return copy_page<keys::shard_page>(from);
    return copy_to_disk<keys::shard_page>(from);
  }

  later<bulwark::done> copy_jobs(const migration::position& from) {
    const auto& storage = context_->options.storage;
    const bool uses_disk = storage && storage->status()->is_used() && is_upgrade_finalized();
    return uses_disk && from.key.empty() ? copy_to_disk<jobs::job_page>(from)
                                         : copy_page<jobs::job_page>(from);
  }

  template <class Page>
  later<bulwark::done> copy_to_disk(const migration::position& from) {
    return ask(table_in(partition_of(from.shard)), migration_step_timeout,
               keys::move_rows{random_not_zero(), 1})
        .then([this, from](const keys::move_progress&) { return copy_page<Page>(from); });
  }

  template <class Page>
  later<bulwark::done> copy_page(const migration::position& from) {
    return ask<Page>(table_in(root_index), migration_step_timeout, migration::read_page{from})
        .then([this, from](Page page) { return apply_in(partition_of(from.shard), std::move(page)); });
  }

  template <class Command>
  later<bulwark::done> apply_in(std::uint32_t partition, Command command) {
    return ask(table_in(partition), migration_step_timeout, std::move(command))
        .then([this, partition](const migration::progress& reached) { known_[partition] = reached; });
  }

  const context_ptr context_;
  const movable_table table_;
  std::map<std::uint32_t, migration::progress> known_;
  std::array<instant, root_index> retry_at_{};
  std::array<unsigned, root_index> failures_{};
  instant last_freeze_{};
  bool is_finished_ = false;
};

}  // namespace

std::optional<movable_table> find_movable_table(const std::string& state) {
  if (state.starts_with(keys::state_name({}))) return movable_table{state, true, keys::table_state};
  if (state == jobs::state_name || state == workflows::run_queue)
    return movable_table{state, false, jobs::table_state};
  return std::nullopt;
}

caf::actor spawn_table_mover(caf::actor_system& system, context_ptr context, movable_table table) {
  return system.spawn<table_mover>(std::move(context), std::move(table));
}

}  // namespace bulwark::consensus::partitions
