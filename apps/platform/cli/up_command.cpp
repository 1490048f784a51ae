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

#include "admin/cluster_contact.hpp"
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
#include "detached.hpp"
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
  for (const auto& node : config.nodes) numbers.push_back(node.number);
  try {
    make_certificates(
        {.directory = directory.certificates(), .cluster = config.cluster, .nodes = std::move(numbers)});
  } catch (const std::runtime_error& problem) {
    throw failure(exit_code::unhealthy, problem.what(),
                  "remove what is wrong from " + directory.certificates().string() +
                      "; what is missing there is made anew");
  }
}

/// The cluster that is there, or else a new one.
cluster_config settle_config(const cluster_directory& directory, const cluster_wish& wish,
                             const std::string& restore) {
  const auto stored = load_config(directory);
  if (stored && !restore.empty())
    throw failure(exit_code::usage, "there is a cluster in " + directory.root().string() + " already",
                  "a saved state is restored into a new one: name another --dir");
  const auto unfinished = stored ? std::nullopt : load_unfinished(directory);
  if (unfinished && restore.empty())
    throw failure(exit_code::unhealthy,
                  "a saved state was restored into " + directory.root().string() + " only in part",
                  "restore it again, or name another --dir for a new cluster");
  return settle(stored ? stored : unfinished, wish, fresh_name());
}

/// Makes what the nodes find there when they start.
void provide(const cluster_directory& directory, const cluster_config& config, const std::string& restore) {
  if (!restore.empty()) {
    verify_saved(restore);
    // Before the first node has anything: a cluster that was restored in part must never run, and whoever
    // restores it again has to know its name.
    save_unfinished(directory, config);
  }
  if (config.tls) provide_certificates(directory, config);
  if (!restore.empty()) {
    begin_with(restore, directory, config);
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
         " is a matter of the cluster, not of its nodes",
         "expected --voters and --accept-quorum in front of --, when the cluster is new; its name is given");
  try {
    return read(node_command_line(launch, launch.config.nodes.front()));
  } catch (const std::exception& problem) {
    throw failure(exit_code::usage, std::string{"the nodes cannot run so: "} + problem.what(),
                  "expected options of `bulwark up`, and behind -- those of `bulwark node`");
  }
}

exit_code run_in_foreground(const common_options& common, launcher_options launch, directory_lock& lock) {
  auto reporter = make_reporter(common, launch, false);
  // Whoever reads this may stand still, and the nodes are still to be looked after.
  const output_relay relay([json = common.json](std::uint64_t lines) {
    const auto text = std::to_string(lines) + " lines were left out here, as nobody read them in time";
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
    if (!starter.dismissed()) nodes.stop("whoever started it went away before it was ready");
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

}  // namespace

exit_code run_snapshot_restore(const common_options& common, const std::string& file,
                               const cluster_wish& wish) {
  if (!common.at.empty() || !common.context.empty() || !common.token_file.empty()) {
    if (wish.nodes || wish.voters || wish.accept_quorum || wish.base_port)
      throw failure(
          exit_code::usage,
          "--nodes, --voters, --accept-quorum and --base-port are for a new cluster on this machine",
          "leave them out");
    return send_state(common, file);
  }
  const auto directory = resolve_directory(common.directory);
  make_directory(directory);
  directory_lock lock(directory);
  const auto config = settle_config(directory, wish, file);
  provide(directory, config, file);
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

exit_code run_up(const common_options& common, const up_options& options) {
  const auto directory = resolve_directory(common.directory);
  make_directory(directory);
  directory_lock lock(directory);
  launcher_options launch{.directory = directory,
                          .config = settle_config(directory, options.wish, options.restore),
                          .program = {},
                          .node_arguments = options.node_arguments,
                          .policy = {},
                          .on_event = {}};
  // Longer than a node takes to end by itself, see run_node().
  launch.policy.stop_deadline = drain_time(launch, options.drain_time) * 3 / 2 + std::chrono::seconds{8};
  require_free_ports(launch.config);
  provide(directory, launch.config, options.restore);
  if (!options.detach) return run_in_foreground(common, std::move(launch), lock);

  const auto background = detach(directory.launcher_log(), [&](starter_pipe& starter) {
    lock.note_holder();
    run_in_background(common, launch, lock, starter);
  });
  lock.release();  // the background process shares it and keeps it
  const auto outcome =
      await_start(background, options.wait, [](const std::string& text) { std::cout << text << std::flush; });
  if (outcome.started) return exit_code::ok;
  if (!common.json && !outcome.is_explained) print_tails(launch);
  throw failure(exit_code::unhealthy, "the cluster did not get ready: " + outcome.error,
                "the logs are in " + directory.root().string());
}

}  // namespace bulwark::cluster
