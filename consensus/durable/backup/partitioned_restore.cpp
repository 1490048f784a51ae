// SPDX-License-Identifier: BSD-3-Clause
#include "backup/first_rows.hpp"
#include "backup/merged_backup.hpp"
#include "bulwark/consensus/data_directory.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/rows/row_snapshot.hpp"
#include "jobs/hosted_jobs.hpp"
#include "keyed/hosted_table.hpp"
#include "log/disk_identity_store.hpp"
#include "log/log_files.hpp"
#include "migration/first_snapshot.hpp"
#include "migration/job_handover.hpp"
#include "node/member_children.hpp"
#include "partitions/partition_files.hpp"
#include "partitions/replica_file.hpp"
#include "placement/planner.hpp"
#include "storage/keys/shard_split.hpp"

namespace bulwark::consensus {

namespace {

using partitions::first_rows, partitions::replica_file;

/// Every node must arrive at the same map, so the IDs of the founders' disks are not random.
placement::partition_map founded_map(const restored_partitions& wanted) {
  placement::cluster_view view;
  for (const auto node : wanted.nodes) view.try_emplace(node_id{node});
  placement::partition_map map;
  map.apply(placement::plan_partitions(view, wanted.count + 1, wanted.copies).value());
  for (std::uint32_t index = 0; index <= wanted.count; ++index)
    for (auto replica : std::vector{map.partitions[index].replicas}) {
      replica.disk = disk_id{std::uint64_t{number(replica.node)} << 32 | (index + 1)};
      map.apply(placement::register_replica{index, replica});
    }
  return map;
}

replica_file own_replicas(const placement::partition_map& map, node_id self, disk_id node_disk) {
  replica_file file{map.shards().first_count};
  for (std::uint32_t index = 0; index < map.partitions.size(); ++index)
    if (const auto* const assigned = map.partitions[index].find(self))
      file.replicas[index] = {{*assigned, map.partitions[index].founders}, node_disk};
  return file;
}

/// Passes each row to the database of its group, or drops it if that is on other nodes.
class row_router final : public rows::row_batch {
 public:
  row_router(const rows::row_location& root, placement::shard_layout shards, const replica_file& own)
      : shards_{shards} {
    databases_.try_emplace(placement::root_index, root);
    for (const auto& [index, replica] : own.replicas) {
      const auto place = partitions::partition_place(root.path.parent_path(), root.owner, shards, index,
                                                     replica.log_group());
      databases_.try_emplace(index, rows::row_location{root.engine, root.files, place.path, place.owner});
    }
  }

  void put(std::string_view name, std::string_view value) override {
    const auto group = group_of(name, value);
    if (!databases_.contains(group)) return;
    databases_.at(group).put(name, value);
    std::size_t waiting_bytes = 0;
    for (const auto& [index, database] : databases_) waiting_bytes += database.waiting_bytes();
    if (waiting_bytes < 2 * first_rows::commit_bytes) return;
    const auto size_of = [](const auto& entry) { return entry.second.waiting_bytes(); };
    std::ranges::max_element(databases_, {}, size_of)->second.commit();
  }
  void erase(std::string_view /*name*/) override {}

  [[nodiscard]] first_rows& database_of(std::uint32_t group) { return databases_.at(group); }

 private:
  [[nodiscard]] std::uint32_t group_of(std::string_view name, std::string_view value) const {
    if (keys::is_key_row(name)) return shards_.partition_of(keys::row_name::decode(name, value).shard);
    return jobs::stored_jobs::is_job_row(name) ? shards_.jobs() : placement::root_index;
  }

  const placement::shard_layout shards_;
  std::map<std::uint32_t, first_rows> databases_;
};

splits::table_machines tables_to_split(const partitions::loaded_group& root) {
  splits::table_machines tables;
  for (const auto& [name, machine] : root.tables())
    if (const auto* const table = keys::table_in(*machine))
      if (keys::fitness_for_split(*table) == keys::split_fitness::fit) tables.emplace(name, machine);
  return tables;
}

/// Removes the jobs that are on disk from the root, and returns them as the beginning of their partition.
std::unique_ptr<splits::first_snapshot> take_jobs(const partitions::loaded_group& root) {
  auto tables = root.tables();
  std::erase_if(tables, [](const auto& entry) { return !jobs::jobs_in(*entry.second); });
  const auto planted = splits::seal_jobs(tables);
  auto snapshot = std::make_unique<splits::first_snapshot>(planted);
  for (const auto& [name, count] : planted.job_counts)
    snapshot->jobs_of(name) = std::exchange(jobs::jobs_in(*tables.at(name))->kept.jobs, {});
  splits::forget_jobs(tables, planted);
  return snapshot;
}

void save_first(splits::first_snapshot& first, first_rows& database, log_store& log, group_id group) {
  if (first.has_rows()) database.finish();
  const auto written = log.begin_snapshot(group, rows::first_rows_slot);
  for (bool has_more = true; has_more;) {
    bytes piece;
    has_more = first.next(piece);
    written->append(piece);
  }
  written->seal();
  log.finish_snapshot(group, *written, true);
}

}  // namespace

void restore_into_partitions(const backup_reader& read, snapshot_writer& snapshot,
                             const rows::row_location& location, const restored_partitions& wanted) try {
  const auto root_log = location.path.parent_path(), directory = partitions::partition_log_in(root_log);
  const node_id self{wanted.self};
  const auto map = founded_map(wanted);
  const auto shards = map.shards();
  disk_identity_store::begin(root_log, earlier_log::none);
  const auto own = own_replicas(map, self, disk_identity_store::open(root_log)->id());
  data_directory::raise_format(root_log.parent_path());
  own.save(directory);
  file_log_store log{log_options_of_node(directory, location.owner, self)};

  row_router rows{location, shards, own};
  const auto root = merge_backup(read, rows, wanted.moves_keys_to_disk).root;
  const auto tables = tables_to_split(*root);
  const auto first_jobs = take_jobs(*root);
  for (const auto& [index, replica] : own.replicas) {
    if (index == shards.jobs()) {
      save_first(*first_jobs, rows.database_of(index), log, replica.log_group());
    } else {
      splits::first_snapshot first_keys{splits::make_seed(tables, shards.shards_of(index))};
      save_first(first_keys, rows.database_of(index), log, replica.log_group());
    }
  }
  for (const auto& [name, machine] : tables) {
    keys::give_away(*keys::table_in(*machine), migration::all_shards);
    keys::forget_shards(*keys::table_in(*machine), migration::all_shards);
  }
  if (auto& database = rows.database_of(placement::root_index); !database.is_empty()) {
    database.finish();
    snapshot.append(rows::row_snapshot_header(rows::first_rows_slot));
  }
  root->set_layout({map});
  root->write([&](std::string_view piece) { snapshot.append(piece); });
  snapshot.seal();
} catch (const std::system_error& error) {
  throw to_log_failure(error);
}

}  // namespace bulwark::consensus
