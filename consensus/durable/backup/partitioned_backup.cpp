// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/partitioned_backup.hpp"

#include "backup/backup_format.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/core/state_pieces.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "migration/movable_tables.hpp"

namespace bulwark::consensus {

namespace {

void require_readable(bool is_readable) {
  if (!is_readable)
    throw log_failure{
        log_error::damaged,
        "this program cannot read the partitions in the backup; a newer release may have written it"};
}

/// Keeps the store's part of a backup as it is.
class opaque_state final : public state_machine {
 public:
  bytes apply(const bytes& /*command*/) override { return {}; }
  bytes query(const bytes& /*question*/) const override { return {}; }
  std::optional<bytes> save() const override { return saved_; }
  bool restore(std::string_view saved) override {
    saved_ = saved;
    return true;
  }

 private:
  bytes saved_;
};

/// The state of one group, with access to its key tables and job tables.
class loaded_group {
 public:
  explicit loaded_group(std::string_view saved)
      : machines_{std::make_unique<opaque_state>(), factories_for(saved)} {
    require_readable(machines_.restore(saved) && machines_.understands());
  }

  void take_back(loaded_group& partition, migration::shard_mask shards) {
    for (const auto& [name, machine] : partition.tables_) {
      take_back_as<keys::replicated_table>(name, machine, shards);
      take_back_as<jobs::replicated_job_table>(name, machine, shards);
    }
  }

  void write_unpartitioned(const piece_sink& write) {
    for (const auto& [name, machine] : tables_) {
      if (auto* table = table_in<keys::replicated_table>(machine)) table->kept.migration_progress = {};
      if (auto* table = table_in<jobs::replicated_job_table>(machine)) table->kept.migration_progress = {};
    }
    const auto cursor = machines_.begin_save();
    require_readable(cursor != nullptr);
    for (bool has_more = true; has_more;) {
      bytes piece;
      has_more = cursor->next(1U << 20, piece);
      write(piece);
    }
  }

 private:
  template <class Table>
  static Table* table_in(state_machine* machine) {
    auto* typed = dynamic_cast<replicated_machine<Table>*>(machine);
    return typed ? &typed->state_to_edit() : nullptr;
  }

  /// Finds the tables in the backup itself, because this program need not declare them.
  std::map<std::string, named_machines::factory> factories_for(std::string_view saved) {
    std::map<std::string, named_machines::factory> factories;
    const auto add = [&](const std::string& name, named_machines::claim_status) {
      const auto table = partitions::find_movable_table(name);
      if (!table) return;
      factories[name] = [this, name, has_keys = table->has_keys] {
        std::unique_ptr<state_machine> machine;
        if (has_keys) {
          machine = std::make_unique<replicated_machine<keys::replicated_table>>();
        } else {
          machine = std::make_unique<replicated_machine<jobs::replicated_job_table>>();
        }
        tables_[name] = machine.get();
        return machine;
      };
    };
    require_readable(
        named_machines{std::make_unique<opaque_state>(), {}, {}, wire_bytes_max, 0, add}.restore(saved));
    return factories;
  }

  template <class Table>
  void take_back_as(const std::string& name, state_machine* machine, migration::shard_mask shards) {
    const auto* source = table_in<Table>(machine);
    auto* target = tables_.contains(name) ? table_in<Table>(tables_.at(name)) : nullptr;
    if (!source || !target) return;
    // In a rescued backup, the root may not know yet that a shard has moved.
    shards &= target->kept.migration_progress.moved | source->kept.migration_progress.opened;
    for (std::uint32_t shard = 0; shard < keys::shard_count; ++shard)
      if (migration::contains(shards, shard)) target->take_back(*source, shard);
  }

  std::map<std::string, state_machine*> tables_;
  named_machines machines_;
};

class backup_merger {
 public:
  explicit backup_merger(const piece_sink& write) : write_{write} {}

  void take(std::string_view piece) {
    if (header_.size() < partitions::backup_header_bytes) {
      if (!fill_buffer(header_, partitions::backup_header_bytes, piece)) return;
      read_header();
    }
    if (partition_count_ == 0) return write_(piece);
    while (fill_buffer(section_header_, partitions::section_header_bytes, piece)) {
      wire_reader in{section_header_};
      const auto partition = in.take<std::uint32_t>();
      if (!fill_buffer(section_, in.take<std::uint64_t>(), piece)) return;
      merge(partition, std::exchange(section_, {}));
      section_header_.clear();
    }
  }

  void finish() {
    if (header_.size() < partitions::backup_header_bytes) write_(header_);
    if (partition_count_ == 0) return;
    require_readable(root_ && section_header_.empty());
    root_->write_unpartitioned(write_);
  }

 private:
  void read_header() {
    if (!header_.starts_with(partitions::backup_mark)) return write_(header_);
    wire_reader in{std::string_view{header_}.substr(partitions::backup_mark.size())};
    require_readable(in.take<std::uint8_t>() == partitions::backup_version && in.get(partition_count_));
    require_readable(partition_count_ > 0 && partition_count_ <= partitions::partitions_max);
  }

  void merge(std::uint32_t partition, std::string_view saved) {
    require_readable(root_ ? partition <= partition_count_ : partition == partitions::root_index);
    auto group = std::make_unique<loaded_group>(saved);
    if (!root_)
      root_ = std::move(group);
    else if (partition == partition_count_)
      root_->take_back(*group, migration::mask_of(0));
    else
      root_->take_back(*group, partitions::shards_in(partition, partition_count_));
  }

  const piece_sink& write_;
  bytes header_, section_header_, section_;
  std::uint32_t partition_count_ = 0;
  std::unique_ptr<loaded_group> root_;
};

}  // namespace

void read_merged_backup(const std::function<void(const piece_sink&)>& read, const piece_sink& write) {
  backup_merger merger{write};
  read([&](std::string_view piece) { merger.take(piece); });
  merger.finish();
}

}  // namespace bulwark::consensus
