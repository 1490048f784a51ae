// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/partitioned_backup.hpp"

#include "backup/merged_backup.hpp"
#include "backup/section_reader.hpp"
#include "bulwark/actors/core/stable_hash.hpp"
#include "core/rows/row_pages.hpp"
#include "jobs/hosted_jobs.hpp"
#include "keyed/hosted_table.hpp"
#include "partitions/partition_directory.hpp"
#include "storage/keys/table_merger.hpp"

namespace bulwark::consensus {

namespace {

using jobs::jobs_in, jobs::stored_jobs, partitions::loaded_group, partitions::root_index,
    partitions::section_sink;

void for_each_row(std::string_view page,
                  const std::function<void(std::string_view name, std::string_view value)>& visit) {
  wire_reader in{page};
  for (std::string_view name, value; in.read(name, value);) visit(name, value);
}

/// Makes the machine of a table save all fields, as if its members had agreed on this program's layouts.
template <class Table>
void use_newest_layouts(state_machine& machine) {
  const forms_agreement agreement{.number = 1, .forms = consensus::detail::forms_of<Table>().text()};
  machine.apply(make_command(agreement, 0));
}

/// Merges the groups of a partitioned backup into its root.
class backup_merger {
 public:
  explicit backup_merger(rows::row_batch& rows) : rows_{rows} {}

  [[nodiscard]] bool has_root() const { return root_ != nullptr; }

  /// Takes each section in the first pass.
  section_sink merge(std::uint32_t partition, placement::shard_layout shards) {
    const auto state = std::make_shared<std::optional<bytes>>(std::in_place);
    // The state is complete when the rows begin.
    const auto load_once = [=, this] {
      if (const auto saved = std::exchange(*state, std::nullopt)) load(*saved, partition, shards);
    };
    const auto on_rows = [=, this](std::string_view page) {
      load_once();
      if (partition == root_index) {
        has_root_rows_ = true;
        return;
      }
      for_each_row(page, [this](std::string_view name, std::string_view value) {
        if (!keys::is_key_row(name)) return copy_job_row(name, value, true);
        const auto parts = keys::row_name::decode(name, value);
        for (auto& [table, merger] : mergers_) merger.add_partition_row(parts, value);
      });
    };
    const auto on_end = [=, this] {
      load_once();
      for (auto& [table, merger] : mergers_) merger.end_partition();
    };
    return {{[] {}, [state](std::string_view piece) { state->value() += piece; }, on_rows}, on_end};
  }

  /// Copies the root's own rows in a second pass, and returns the result.
  merged_backup finish(const backup_reader& read, bool moves_keys_to_disk) {
    if (has_root_rows_)
      partitions::read_sections(read, [this](std::uint32_t partition, placement::shard_layout) {
        return copy_root_rows(partition);
      });
    // Every node must choose the same ID for a table.
    const auto new_table_id = [=](const std::string& name) {
      return moves_keys_to_disk ? stable_hash_of(name) | 1 : 0;
    };
    for (auto& [name, merger] : mergers_) {
      merger.finish(new_table_id(name));
      if (!merger.is_on_disk()) continue;
      has_rows_ = true;
      use_newest_layouts<keys::hosted_table>(*root_->tables().at(name));
    }
    for (const auto& [name, machine] : root_->tables())
      if (jobs_in(*machine)) finish_jobs(*machine, new_table_id(name));
    return {std::move(root_), has_rows_};
  }

 private:
  /// Completes a move to disk, which begins here if `new_table` is not 0.
  void finish_jobs(state_machine& machine, std::uint64_t new_table) {
    auto& table = *jobs_in(machine);
    table.kept.migration_progress = {};
    rows::new_rows sink{rows_};
    table.sink = &sink;
    while (table.apply(disk_move::move_rows{new_table, batch_bytes_max}).phase ==
           disk_move::row_phase::copying)
      continue;
    table.sink = nullptr;
    if (!table.disk_bytes()) return;
    has_rows_ = has_rows_ || *table.disk_bytes() > 0;
    use_newest_layouts<jobs::hosted_jobs>(machine);
  }

  void copy_row(std::string_view name, std::string_view value) {
    has_rows_ = true;
    rows_.put(name, value);
  }

  /// A job table keeps its rows as they are, from the group that it was taken from.
  void copy_job_row(std::string_view name, std::string_view value, bool is_from_partition) {
    for (const auto& [table_name, machine] : root_->tables())
      if (const auto* const table = jobs_in(*machine);
          table && jobs_taken_back_.contains(table_name) == is_from_partition &&
          name.starts_with(stored_jobs::prefix_of(table->placement.table)))
        copy_row(name, value);
  }

  section_sink copy_root_rows(std::uint32_t partition) {
    const auto on_rows = [this, partition](std::string_view page) {
      if (partition != root_index) return;
      for_each_row(page, [this](std::string_view name, std::string_view value) {
        if (stored_jobs::is_job_row(name)) return copy_job_row(name, value, false);
        if (!keys::is_key_row(name)) return copy_row(name, value);
        const auto keeps = [parts = keys::row_name::decode(name, value)](const auto& entry) {
          return entry.second.keeps_root_row(parts);
        };
        if (std::ranges::any_of(mergers_, keeps)) rows_.put(name, value);
      });
    };
    return {{[] {}, [](std::string_view) {}, on_rows}, [] {}};
  }

  void load(std::string_view saved, std::uint32_t partition, placement::shard_layout layout) {
    auto group = std::make_unique<loaded_group>(saved);
    if (partition == root_index) {
      root_ = std::move(group);
      for (const auto& [name, machine] : root_->tables())
        if (auto* const table = keys::table_in(*machine)) mergers_.try_emplace(name, *table, rows_);
      return;
    }
    const auto shards = partition == layout.jobs() ? migration::mask_of(0) : layout.shards_of(partition);
    for (const auto& [name, machine] : group->tables())
      if (root_->tables().contains(name)) take_back(name, *machine, shards);
  }

  void take_back(const std::string& name, state_machine& source, migration::shard_mask shards) {
    // In a rescued backup, the root may not know yet that a shard has moved.
    const auto moved = [shards](const auto& root, const auto& partition) {
      return shards & (root.kept.migration_progress.moved | partition.kept.migration_progress.opened);
    };
    auto& target = *root_->tables().at(name);
    if (auto* const table = keys::table_in(source))
      return mergers_.at(name).take_back(*table, moved(*keys::table_in(target), *table));
    if (moved(*jobs_in(target), *jobs_in(source)) == 0) return;
    jobs_in(target)->take_back(*jobs_in(source), 0);
    jobs_in(target)->placement = jobs_in(source)->placement;
    jobs_taken_back_.insert(name);
  }

  rows::row_batch& rows_;
  std::unique_ptr<loaded_group> root_;
  std::map<std::string, keys::table_merger> mergers_;
  std::set<std::string> jobs_taken_back_;
  bool has_root_rows_ = false, has_rows_ = false;
};

}  // namespace

merged_backup merge_backup(const backup_reader& read, rows::row_batch& rows, bool moves_keys_to_disk) try {
  backup_merger merger{rows};
  partitions::read_sections(read, std::bind_front(&backup_merger::merge, &merger));
  return merger.finish(read, moves_keys_to_disk);
} catch (const rows::damaged_row&) {
  partitions::require_readable(false);
  throw;
}

void read_merged_backup(const backup_reader& read, const piece_sink& write, rows::row_batch& rows,
                        const std::function<void()>& on_has_rows) try {
  backup_merger merger{rows};
  partitions::read_sections(
      read, [&](std::uint32_t partition, placement::shard_layout shards) -> section_sink {
        if (shards.count > 0) return merger.merge(partition, shards);
        return {{on_has_rows, write, [&](std::string_view page) { rows::write_page(page, rows); }}, [] {}};
      });
  if (!merger.has_root()) return;
  const auto merged = merger.finish(read, false);
  if (merged.has_rows) on_has_rows();
  merged.root->write(write);
} catch (const rows::damaged_row&) {
  partitions::require_readable(false);
}

}  // namespace bulwark::consensus
