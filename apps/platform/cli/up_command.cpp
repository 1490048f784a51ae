// SPDX-License-Identifier: BSD-3-Clause
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdio>
#include <filesystem>
#include <initializer_list>
#include <iostream>
#include <random>
#include <stdexcept>
#include <system_error>
#include <utility>
#include <vector>

#include "admin/backup_source.hpp"
#include "admin/cluster_contact.hpp"
#include "admin/cluster_wait.hpp"
#include "admin/incomplete_import.hpp"
#include "admin/json_fields.hpp"
#include "admin/node_disks.hpp"
#include "admin/saved_state_files.hpp"
#include "admin/state_transfer.hpp"
#include "bulwark/actors/certificates.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/directory_lock.hpp"
#include "bulwark/cluster/launcher.hpp"
#include "bulwark/cluster/log_file.hpp"
#include "bulwark/cluster/output_relay.hpp"
#include "bulwark/cluster/own_command.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/ports.hpp"
#include "bulwark/cluster/table.hpp"
#include "cli/partition_wait.hpp"
#include "cli/restore_options.hpp"
#include "command_registry.hpp"
#include "detached.hpp"
#include "store_commands.hpp"
#include "up_reporter.hpp"

namespace bulwark::cluster {

namespace {

std::string fresh_name() {
  std::random_device random;
  char text[32];
  std::snprintf(text, sizeof text, "local-%08x", static_cast<unsigned>(random()));
  return text;
}

void make_directory(const cluster_directory& directory) {
  std::error_code error;
  std::filesystem::create_directories(directory.root().parent_path(), error);
  if (!error && (::mkdir(directory.root().c_str(), 0700) == 0 || errno == EEXIST)) return;
  const auto why = error ? error.message() : std::generic_category().message(errno);
  throw failure(exit_code::unhealthy, "cannot make the directory " + directory.root().string() + ": " + why,
                "choose another one with --dir DIR");
}

/// Those that are missing, or end soon.
void provide_certificates(const cluster_directory& directory, const cluster_config& config) {
  std::vector<std::uint32_t> numbers;
  numbers.reserve(config.nodes.size());
  for (const auto& node : config.nodes) numbers.push_back(node.number);
  try {
    make_certificates(
        {.directory = directory.certificates(), .cluster = config.cluster, .nodes = std::move(numbers)});
  } catch (const std::runtime_error& problem) {
    throw failure(exit_code::unhealthy, problem.what(),
                  "remove the invalid files from " + directory.certificates().string() +
                      "; missing certificates are created again");
  }
}

/// Only nodes with the store have a Redis port. The program may have gained or lost the store since it last
/// ran.
void assign_resp_addresses(cluster_config& config, bool has_store) {
  for (auto& node : config.nodes) {
    if (!has_store) {
      node.resp.clear();
    } else if (node.resp.empty()) {
      node.resp = plan_cluster(node.number, config.base_port, config.cluster).nodes.back().resp;
    }
  }
}

/// The cluster that is there, or else a new one.
cluster_config settle_config(const store_support& store, const cluster_directory& directory,
                             const cluster_wish& wish, const std::string& restore) {
  const auto stored = load_config(directory);
  if (stored && !restore.empty())
    throw failure(exit_code::usage, "there is a cluster in " + directory.root().string() + " already",
                  "a backup can be restored only into a new cluster: choose another --dir");
  const auto unfinished = stored ? std::nullopt : load_unfinished(directory);
  if (unfinished && restore.empty())
    throw failure(exit_code::unhealthy,
                  "a saved state was restored into " + directory.root().string() + " only in part",
                  "restore it again, or name another --dir for a new cluster");
  auto config = settle(stored ? stored : unfinished, wish, fresh_name());
  assign_resp_addresses(config, store.has_store);
  return config;
}

/// Makes what the nodes find there when they start.
void provide(const store_support& store, const cluster_directory& directory, const cluster_config& config,
             const std::string& restore, const std::vector<std::string>& node_arguments = {}) {
  if (!restore.empty()) {
    verify_saved(store, restore);
    // Before the first node has anything: a cluster that was restored in part must never run, and whoever
    // restores it again has to know its name.
    save_unfinished(directory, config);
  }
  if (config.tls) provide_certificates(directory, config);
  if (!restore.empty()) {
    begin_with(restore, directory, config, partitions_to_restore(node_arguments, config.nodes.size()));
    finish_config(directory);
  } else if (const auto stored = load_config(directory); stored != config) {
    if (!stored) make_node_data(directory, config);
    save_config(directory, config);
  }
}

up_reporter make_reporter(const common_options& common, const launcher_options& launch, bool detached) {
  return up_reporter({.nodes = launch.config.nodes.size(),
                      .json = common.json,
                      .colour = wants_colour(STDOUT_FILENO, common.no_colour),
                      .detached = detached,
                      .directory = common.directory.empty() ? "" : launch.directory.root().string(),
                      .first_resp = launch.config.nodes.front().resp,
                      .page_of = [directory = launch.directory](const std::string& node) {
                        const auto told = ask({directory.node_data(node), R"({"do":"status"})"},
                                              std::chrono::milliseconds{500});
                        const auto at = field<std::string>(parse_object(told.line), "monitor");
                        return at ? page_at(*at) : "";
                      }});
}

/// Errors: throws failure (usage) if one of the options is among those for every node.
void refuse(const std::vector<std::string>& node_arguments, std::initializer_list<const char*> options,
            const std::string& why, const std::string& advice) {
  for (const std::string option : options)
    for (const auto& word : node_arguments)
      if (word == option || word.starts_with(option + "="))
        throw failure(exit_code::usage, option + why, advice);
}

/// How long a node may drain. Refuses at once what the nodes would refuse again and again.
std::chrono::milliseconds drain_time(const launcher_options& launch, const node_line_reader& read) {
  refuse(launch.node_arguments, {"--id", "--data", "--resp", "--listen", "--peers"},
         " cannot be the same for all nodes",
         "leave it out: --base-port chooses the ports, --dir where the data is kept");
  refuse(launch.node_arguments, {"--voters", "--accept-quorum", "--cluster-id"},
         " applies to the whole cluster, not to single nodes",
         "put --voters and --accept-quorum before -- when you create the cluster; its ID is generated");
  try {
    return read(node_command_line(launch, launch.config.nodes.front()));
  } catch (const std::exception& problem) {
    throw failure(exit_code::usage, std::string{"invalid node options: "} + problem.what(),
                  "expected options of `bulwark up`, and after -- those of `bulwark node`");
  }
}

exit_code run_in_foreground(const common_options& common, launcher_options launch, directory_lock& lock) {
  auto reporter = make_reporter(common, launch, false);
  // Whoever reads this may stand still, and the nodes are still to be looked after.
  const output_relay relay([json = common.json](std::uint64_t lines) {
    const auto text =
        std::to_string(lines) + " lines were left out here, because the output was not read in time";
    return up_reporter({.json = json}).line_for({launcher_event::kind::trouble, {}, 0, text, 0});
  });
  launch.on_event = [&](const launcher_event& event) {
    std::cout.clear();  // a disk that was full for a while
    std::cout << reporter.line_for(event) << std::flush;
  };
  launcher nodes(std::move(launch));
  nodes.run([&] { lock.release(); });
  return exit_code::ok;
}

/// The life of the background process. It tells its starter what happens until the cluster is ready, and its
/// log from then on.
void run_in_background(const common_options& common, launcher_options launch, directory_lock& lock,
                       starter_pipe& starter) {
  auto reporter = make_reporter(common, launch, true);
  up_reporter log_reporter({.nodes = launch.config.nodes.size(),
                            .detached = true,
                            .directory = common.directory.empty() ? "" : launch.directory.root().string(),
                            .first_resp = launch.config.nodes.front().resp});
  const auto log = launch.directory.launcher_log();
  launcher* running = nullptr;
  launch.on_event = [&](const launcher_event& event) {
    const auto line = log_reporter.line_for(event);
    if (!line.empty()) append_to_log(log, timestamp() + " " + line);
    if (event.what == launcher_event::kind::cluster_stuck) {
      starter.give_up(event.text);
      return running->stop("it cannot get ready");
    }
    starter.tell(reporter.line_for(event));
    if (event.what == launcher_event::kind::cluster_ready) starter.dismiss();
  };
  launcher nodes(std::move(launch));
  running = &nodes;
  // A user who gives up waiting wants no cluster that comes up behind his back.
  nodes.watch_reader(starter.fd(), [&] {
    if (!starter.dismissed()) nodes.stop("`up -d` exited before the cluster was ready");
  });
  nodes.run([&] { lock.release(); });
}

void print_tails(const launcher_options& launch) {
  for (const auto& node : launch.config.nodes) {
    const auto lines = last_lines(launch.directory.node_log(node.id), 5);
    for (const auto& line : lines) std::cerr << "  " << node.id << " | " << one_line(line) << "\n";
  }
  for (const auto& line : last_lines(launch.directory.launcher_log(), 5))
    std::cerr << "  up | " << one_line(line) << "\n";
  std::cerr << std::flush;
}

/// Adds the options that `up` passes on to every node.
void add_forwarded_options(CLI::App& up, std::vector<std::string>& forwarded, bool has_store) {
  const std::string group = "Options for every node";
  const auto forward = [&](const std::string& name, const std::string& help) {
    const auto append = [&forwarded, name](const std::string& value) {
      forwarded.insert(forwarded.end(), {name, value});
    };
    // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks): the option owns the copied function
    return up.add_option_function<std::string>(name, append, help)->type_name("INT")->group(group);
  };
  forward("--interval-ms", "Time between heartbeats");  // NOLINT(clang-analyzer-cplusplus.NewDeleteLeaks)
  forward("--timeout-ms", "How late a heartbeat may be before its node is considered down");
  forward("--election-timeout-ms", "How late the leader's heartbeat may be before an election starts");
  forward("--lease-ms", "Length of the lease that lets the leader read locally (default 0: no leases)");
  forward("--replace-after-s",
          "How long a voter may be down before a non-voter replaces it (default 30; 0: never)");
  forward("--queue-time-ms",
          "How long new requests may wait under lasting overload (default 400; 0: no limit)");
  auto* sessions = forward("--sessions", "Number of workers that serve Redis connections");
  if (!has_store) sessions->group("");  // This hides the option. run_up() explains why it is rejected.
  up.add_flag_callback(
        "--partition", [&forwarded] { forwarded.emplace_back("--partition"); },
        "Spread keyed services and jobs over the nodes, as `partition` does")
      ->group(group);
  forward("--partitions", "The same with this number of partitions");
  forward("--copies", "Nodes that store each partition: 3 (default) or 5");
  up.add_flag_callback(
        "--keys-on-disk", [&forwarded] { forwarded.emplace_back("--keys-on-disk"); },
        "Keep keyed services and jobs on disk, so that they can outgrow the memory (default)")
      ->group(group);
  up.add_flag_callback(
        "--keys-in-memory", [&forwarded] { forwarded.emplace_back("--keys-in-memory"); },
        "Leave them in memory, unless they are on disk already")
      ->group(group);
  forward("--storage-memory-mib", "Memory of each node for the caches of keys on disk");
  forward("--log-level", "Minimum severity to log")->type_name("{trace,debug,info,warn,error,off}");
  forward("--log-format", "Format of log lines")->type_name("{text,json}");
  const auto append_config = [&forwarded](const std::string& file) {
    forwarded.insert(forwarded.end(), {"--config", std::filesystem::absolute(file).string()});
  };
  up.add_option_function<std::string>("--config", append_config, "TOML file with node options")
      ->type_name("FILE")
      ->group(group);
}

}  // namespace

exit_code run_snapshot_restore(const store_support& store, const common_options& common,
                               const std::string& file, const cluster_wish& wish,
                               const restore_request* options) {
  if (!common.at.empty() || !common.context.empty() || !common.token_file.empty()) {
    if (wish.nodes || wish.voters || wish.accept_quorum || wish.base_port)
      throw failure(
          exit_code::usage,
          "--nodes, --voters, --accept-quorum and --base-port are for a new cluster on this machine",
          "leave them out");
    return send_state(store, common, backup_source{store, file, options}.file());
  }
  const auto directory = resolve_directory(common.directory);
  make_directory(directory);
  directory_lock lock(directory);
  const auto config = settle_config(store, directory, wish, file);
  provide(store, directory, config, backup_source{store, file, options, directory.root()}.file());
  lock.release();
  const auto where = directory.root().string();
  if (common.json)
    std::cout << R"({"ok":true,"nodes":)" << config.nodes.size() << "}" << std::endl;
  else
    std::cout << config.nodes.size() << (config.nodes.size() == 1 ? " node begins" : " nodes begin")
              << " with the state in " << one_line(file) << "; start with `" << own_command().path
              << " up --dir " << shell_word(where) << "`" << std::endl;
  return exit_code::ok;
}

exit_code run_up(const store_support& store, const common_options& common, const up_options& options) {
  if (!store.has_store)
    refuse(options.node_arguments, {"--sessions", "--resp", "--resp-cert", "--resp-key"},
           " is an option of the key-value store, which this program does not include", "leave it out");
  const auto directory = resolve_directory(common.directory);
  make_directory(directory);
  directory_lock lock(directory);
  launcher_options launch{.directory = directory,
                          .config = settle_config(store, directory, options.wish, options.restore),
                          .program = {},
                          .node_arguments = options.node_arguments,
                          .policy = {},
                          .on_event = {}};
  // Longer than a node takes to end by itself, see run_node().
  launch.policy.stop_deadline = drain_time(launch, options.drain_time) * 3 / 2 + std::chrono::seconds{8};
  require_free_ports(launch.config);
  provide(store, directory, launch.config,
          backup_source{store, options.restore, options.restore_options, directory.root()}.file(),
          options.node_arguments);
  if (!options.detach) return run_in_foreground(common, std::move(launch), lock);

  const auto background = detach(directory.launcher_log(), [&](starter_pipe& starter) {
    lock.note_holder();
    run_in_background(common, launch, lock, starter);
  });
  lock.release();  // the background process shares it and keeps it
  const auto outcome =
      await_start(background, options.wait, [](const std::string& text) { std::cout << text << std::flush; });
  if (outcome.started) {
    await_connections(directory);
    return exit_code::ok;
  }
  if (!common.json && !outcome.is_explained) print_tails(launch);
  throw failure(exit_code::unhealthy, "the cluster did not get ready: " + outcome.error,
                "the logs are in " + directory.root().string());
}

void declare_up_command(command_registry& commands) {
  const auto& program = commands.program();
  auto& options = commands.make_arguments<up_options>();
  auto& extra_arguments = commands.make_arguments<std::vector<std::string>>();
  auto& skips_unsupported = commands.make_arguments<bool>();
  options.drain_time = program.drain_time;
  auto& command =
      commands.add_bare({help_topic::local, 10}, "up", "Start a local cluster, creating it if necessary");
  set_details(command,
              "Starts one process per node, and restarts those that crash, until Ctrl-C or `bulwark down`.\n"
              "The data is kept in --dir for the next start. Example: `bulwark up -d --nodes 3`");
  commands.accept_common_options(command);
  command.add_flag("-d,--detach", options.detach,
                   "Run in the background, and return once the cluster is ready");
  add_wait_option(command, options.wait, "With -d: seconds to wait for the cluster to become ready");
  add_new_cluster_options(command, options.wish, program.store.has_store);
  command.add_flag("--tls", options.wish.tls,
                   "Use TLS between nodes from now on; certificates are created in DIR/tls");
  command
      .add_option("--restore", options.restore,
                  "Create the cluster from this backup, archive, or RDB file of Redis or Valkey")
      ->type_name("PATH")
      ->check([](std::string path) { return path.starts_with("s3://") ? "" : CLI::ExistingPath(path); });
  auto& restore = commands.make_arguments<restore_request>();
  options.restore_options = &restore;
  add_restore_options(command, restore);
  if (program.store.import_file)
    command.add_flag(skip_unsupported_flag, skips_unsupported, skip_unsupported_help)->needs("--restore");
  add_forwarded_options(command, options.node_arguments, program.store.has_store);
  command
      .add_option("node_options", extra_arguments,
                  "After --: any options of the `node` command, passed to every node")
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  commands.set_action(command, [&](const common_options& common) {
    if (!common.at.empty() || !common.context.empty() || !common.token_file.empty())
      throw failure(exit_code::usage, "`up` runs a cluster on this machine only");
    if (command.count("--wait") > 0 && !options.detach)
      std::cerr << "warning: --wait has no effect without -d\n";
    options.node_arguments.insert(options.node_arguments.end(), extra_arguments.begin(),
                                  extra_arguments.end());
    const auto code = run_up(with_import_policy(program.store, skips_unsupported), common, options);
    if (options.detach && command.count("--partition") + command.count("--partitions") > 0)
      await_partitions(common, options.wait);
    return code;
  });
}

}  // namespace bulwark::cluster
