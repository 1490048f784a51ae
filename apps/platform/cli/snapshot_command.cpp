// SPDX-License-Identifier: BSD-3-Clause
#include <filesystem>
#include <iostream>
#include <limits>
#include <memory>
#include <optional>
#include <utility>

#include "admin/backup_file.hpp"
#include "admin/backup_source.hpp"
#include "admin/cluster_contact.hpp"
#include "admin/incomplete_import.hpp"
#include "admin/json_fields.hpp"
#include "admin/saved_state_files.hpp"
#include "admin/state_transfer.hpp"
#include "bulwark/cluster/cluster_view.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/data_directory.hpp"
#include "bulwark/consensus/file_log_store.hpp"
#include "bulwark/consensus/partitioned_backup.hpp"
#include "bulwark/consensus/saved_state.hpp"
#include "command_registry.hpp"
#include "offline_node.hpp"
#include "storage/rocks_engine.hpp"
#include "storage/row_directory.hpp"
#include "store_commands.hpp"

namespace bulwark::cluster {

using nlohmann::ordered_json;
using namespace std::chrono_literals;

namespace {

/// Longer than a node gives itself. One that dies ends the wait at once.
constexpr auto save_limit = 61min;

/// The group of the key-value service.
constexpr consensus::group_id service_group{};

/// Every founder gets the same chosen slot after its first snapshot.
void log_first_commands(consensus::log_store& log, const backup_file& saved) {
  // A lone command without an origin would count as a change of the voters.
  constexpr consensus::node_id no_real_node{std::numeric_limits<std::uint32_t>::max()};
  std::vector<consensus::command> commands;
  for (const auto& payload : saved.first_commands())
    commands.push_back({.origin = no_real_node, .payload = payload});
  if (commands.empty()) return;
  const auto at = next(saved.id().at);
  const std::vector<consensus::group_record> records{
      {service_group, consensus::accepted_entry{at, {}, {std::move(commands)}}},
      {service_group, consensus::chosen_record{at}}};
  log.append(records);
}

struct discarded_rows final : consensus::rows::row_batch {
  void put(std::string_view /*name*/, std::string_view /*value*/) override {}
  void erase(std::string_view /*name*/) override {}
};

/// An empty backup looks like any other.
void require_state(const cluster_directory& directory, const std::string& node,
                   std::chrono::milliseconds timeout) {
  const auto status = parse_object(ask(to_node(directory, node, R"({"do":"status"})"), timeout).line);
  if (has_read_its_log(status) && field<std::uint64_t>(status, "chosen") == 0U &&
      field<std::string>(status, "role") != "leader")
    throw failure(exit_code::unhealthy,
                  node + " has no state to save: it has lost its data, or never had any",
                  "choose a node that still has its data");
}

}  // namespace

saved_facts verify_saved(const store_support& store, const std::string& file) try {
  backup_file saved{file};
  if (!store.make_machine) return {saved.id(), std::nullopt};
  // The states of an application stand beside the keys, and are kept as they are.
  auto machine = store.make_machine();
  const auto& primary = *machine;
  consensus::named_machines all{std::move(machine), {}};
  const auto restorer = all.begin_restore();
  bool fits = true;
  discarded_rows rows;
  const auto load = [&](std::string_view piece) { fits = fits && restorer->take(piece); };
  consensus::read_merged_backup(saved.reader(), load, rows, [] {});
  if (!fits || !restorer->finish())
    throw failure(exit_code::unhealthy, file + ": the file is intact, but this program cannot load its data",
                  "expected a file that `bulwark snapshot save` wrote, by this release or an older one");
  if (!store.count_keys) return {saved.id(), std::nullopt};
  return {saved.id(), store.count_keys(primary)};
} catch (const consensus::log_failure& problem) {
  throw failure(exit_code::unhealthy, problem.what(), "expected a file that `bulwark snapshot save` wrote");
}

void begin_with(const std::string& file, const std::filesystem::path& directory, const std::string& cluster,
                std::uint32_t node, const std::optional<consensus::restored_partitions>& partitions) try {
  const consensus::node_id id{node};
  const consensus::data_directory data{directory, {cluster, id}};
  std::filesystem::remove_all(data.log_path());  // an earlier attempt's: this cluster never ran
  consensus::file_log_store log{
      {.directory = data.log_path(), .cluster = cluster, .node = id, .background = false}};
  backup_file saved{file};
  const auto written = log.begin_snapshot(service_group, saved.id().at);
  const auto place = consensus::rows::root_place(data.log_path(), cluster);
  const consensus::rows::row_location rows{consensus::rows::make_rocks_engine({}), &consensus::system_files(),
                                           place.path, place.owner};
  if (partitions) {
    consensus::restore_into_partitions(saved.reader(), *written, rows, *partitions);
  } else {
    consensus::restore_backup(saved.reader(), *written, rows);
  }
  log.finish_snapshot(service_group, *written, true);
  log_first_commands(log, saved);
} catch (const consensus::log_failure& problem) {
  throw failure(exit_code::unhealthy, problem.what());
}

void begin_with(const std::string& file, const cluster_directory& directory, const cluster_config& config,
                std::optional<consensus::restored_partitions> partitions) {
  if (partitions)
    for (const auto& node : config.nodes) partitions->nodes.push_back(node.number);
  for (const auto& node : config.nodes) {
    if (partitions) partitions->self = node.number;
    begin_with(file, directory.node_data(node.id), config.cluster, node.number, partitions);
  }
}

namespace {

/// `request` has the options for a partitioned cluster.
exit_code save_backup(const store_support& store, const common_options& common, const std::string& file,
                      const std::string& node, nlohmann::json request, bool is_quiet = false) {
  const auto directory = resolve_cluster(common);
  require_node(require_config(directory), node);
  // `up --detach` stops a cluster that has lost too much, just when this is needed.
  std::optional<offline_node> started;
  const bool is_near = is_here(directory, node);
  if (is_near && !directory_lock::is_held(directory) && !listener_in(directory.node_data(node)))
    started.emplace(cluster_directory{directory.root()}, node);
  require_state(directory, node, common.timeout);
  request.update({{"do", "save_state"}, {"file", std::filesystem::absolute(file).string()}});
  const auto answer = is_near ? ask(to_node(directory, node, compact(request)), save_limit)
                              : fetch_state(store, *directory.contact(), node, file, request, save_limit);
  const auto told = parse_object(answer.line);
  if (!answer.ok() || !field<bool>(told, "ok").value_or(false))
    throw failure(exit_code::unhealthy,
                  field<std::string>(told, "error").value_or(node + " does not answer: " + answer.error));
  if (field<bool>(told, "consistent") == false)
    std::cerr << "warning: the partitions were rescued one by one, so the backup may lack recent writes, and "
                 "may contain only a part of a transaction\n";
  if (is_quiet) return exit_code::ok;
  const auto at = field<std::uint64_t>(told, "slot").value_or(0);
  const auto size = field<std::uint64_t>(told, "bytes").value_or(0);
  if (common.json)
    std::cout << pretty({{"ok", true}, {"node", node}, {"slot", at}, {"bytes", size}, {"file", file}});
  else
    std::cout << node << " saved its state of slot " << at << ", " << size << " bytes, to " << file
              << (started ? "; it ran alone, so the last writes before a crash may be missing" : "")
              << std::endl;
  return exit_code::ok;
}

std::string require_leader_to_save(const common_options& common) {
  const auto view = observe_after_election(resolve_cluster(common), common.timeout);
  auto leader = view.leader();
  if (leader.empty())
    throw failure(
        view.any_answer() ? exit_code::no_quorum : exit_code::unreachable, "the cluster has no leader",
        "see `bulwark status`; `--from NODE` saves what one node has, if most others are lost for good");
  return leader;
}

}  // namespace

exit_code run_snapshot_save(const store_support& store, const common_options& common,
                            const std::string& file) {
  return save_backup(store, common, file, require_leader_to_save(common), nlohmann::json::object());
}

void save_backup_quietly(const common_options& common, const std::string& file) {
  save_backup({}, common, file, require_leader_to_save(common), nlohmann::json::object(), true);
}

exit_code run_snapshot_save_from(const store_support& store, const common_options& common,
                                 const std::string& file, const std::string& node) {
  return save_backup(store, common, file, node, {{"rescue", true}});
}

exit_code run_snapshot_verify(const store_support& store, const common_options& common,
                              const std::string& file, const restore_request* options) {
  const auto found = verify_saved(store, backup_source{store, file, options}.file());
  if (common.json)
    std::cout << pretty({{"ok", true},
                         {"slot", number(found.id.at)},
                         {"bytes", found.id.total},
                         {"keys", or_null(found.keys)}});
  else
    std::cout << file << " is intact: the state of slot " << number(found.id.at) << ", " << found.id.total
              << " bytes" << (found.keys ? ", " + std::to_string(*found.keys) + " keys in the store" : "")
              << std::endl;
  return exit_code::ok;
}

void declare_snapshot_command(command_registry& commands) {
  struct arguments {
    std::string file;
    std::string source_node;
    bool skips_lost = false;
    bool skips_unsupported = false;
    cluster_wish wish;
    restore_request restore;
  };
  auto& args = commands.make_arguments<arguments>();
  const auto& store = commands.program().store;
  auto& group = commands.add_group({help_topic::data, 10}, "snapshot", "Save, verify or restore a backup");

  auto& save = commands.add_to(group, "save", "Save the cluster's data to a backup file",
                               [&](const common_options& common) {
                                 if (args.source_node.empty())
                                   return run_snapshot_save(store, common, args.file);
                                 return save_backup(store, common, args.file, args.source_node,
                                                    {{"rescue", true}, {"skip_lost", args.skips_lost}});
                               });
  save.add_option("FILE", args.file, "Backup file to write")->required();
  save.add_option("--from", args.source_node,
                  "Save this node's data instead of the leader's; works without a quorum");
  save.add_flag("--skip-lost-partitions", args.skips_lost,
                "With --from: leave out the partitions that no running node has")
      ->needs("--from");

  auto& verify = *group.add_subcommand("verify", "Check a backup file and summarize its contents");
  set_details(verify, "Needs no running cluster. Exits with 1 if the file is damaged.");
  commands.accept_common_options(verify);
  verify.add_option("FILE", args.file, "Backup file or archive to check")->required();
  add_point_options(verify, args.restore);
  commands.set_action(verify, [&](const common_options& common) {
    warn_about_remote_options(verify);
    return run_snapshot_verify(with_import_policy(store, args.skips_unsupported), common, args.file,
                               &args.restore);
  });

  auto& restore = commands.add_to(
      group, "restore", "Restore a backup file into a new cluster", [&](const common_options& common) {
        return run_snapshot_restore(with_import_policy(store, args.skips_unsupported), common, args.file,
                                    args.wish, &args.restore);
      });
  set_details(
      restore,
      "Prepares a local cluster in --dir, which you then start with `bulwark up`.\n"
      "With --at or --context, replaces the data of a running cluster that no second node has joined yet.");
  restore.add_option("FILE", args.file, "Backup file or archive to restore")->required();
  add_restore_options(restore, args.restore);
  add_new_cluster_options(restore, args.wish, store.has_store);
  if (store.import_file)
    for (auto* command : {&verify, &restore})
      command->add_flag(skip_unsupported_flag, args.skips_unsupported, skip_unsupported_help);
}

}  // namespace bulwark::cluster
