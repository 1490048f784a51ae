// SPDX-License-Identifier: BSD-3-Clause
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>
#include <chrono>
#include <cstdio>
#include <functional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "backups/commands/program_backups.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/cluster/checked_output.hpp"
#include "bulwark/cluster/failure.hpp"
#include "bulwark/cluster/launcher_link.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/command_line.hpp"
#include "bulwark/jobs_command.hpp"
#include "bulwark/node/options.hpp"
#include "bulwark/parts/reminder_admin.hpp"
#include "bulwark/supervision/crash_reports.hpp"
#include "bulwark/supervision/supervisor.hpp"
#include "cli/store_commands.hpp"
#include "isolation.hpp"
#include "node/option_parser.hpp"
#include "node_assembly.hpp"
#include "parts/key_admin.hpp"
#include "parts/outbox_admin.hpp"
#include "parts/trace_export.hpp"

namespace bulwark {

namespace {

node::node_options read(const application& app, bool has_store, std::vector<std::string> node_line) {
  std::vector<char*> words;
  for (auto& word : node_line) words.push_back(word.data());
  // Without the name of the program, as run_node() gets it.
  return node::parse_node_options(static_cast<int>(words.size()) - 1, words.data() + 1, app.name, app.options,
                                  has_store);
}

/// The launcher tells its nodes who decides, so what their file says of that goes unheard. Whoever wrote it
/// there has to know: an earlier version heard it. Errors: throws std::invalid_argument.
void refuse_unheard(const application& app, bool has_store, std::vector<std::string> node_line,
                    const node::node_options& heard) {
  for (const auto* told : {"--voters", "--accept-quorum"})
    if (const auto at = std::find(node_line.begin(), node_line.end(), told); at != node_line.end())
      node_line.erase(at, at + 2);
  auto by_file = read(app, has_store, std::move(node_line));
  std::ranges::sort(by_file.voters);
  const auto refuse = [](const std::string& setting, const std::string& option, const std::string& so_far) {
    throw std::invalid_argument{"their file says " + setting + ", and the cluster does not; expected " +
                                option + " of `bulwark up` for a new cluster, or " + so_far +
                                " if it ran by this file so far"};
  };
  if (by_file.accept_quorum != 0 && by_file.accept_quorum != heard.accept_quorum)
    refuse("accept-quorum = " + std::to_string(by_file.accept_quorum), "--accept-quorum",
           "\"accept_quorum\" in cluster.json");
  if (by_file.voters.empty() || by_file.voters == heard.voters) return;
  std::string voters;
  for (const auto voter : by_file.voters) voters += (voters.empty() ? "" : ",") + std::to_string(voter);
  const bool are_first = by_file.voters.back() == by_file.voters.size();  // others cannot be named there
  refuse("voters = " + voters, "--voters",
         are_first ? "\"voters\" in cluster.json" : "`bulwark node --voters " + voters + "` for each node");
}

std::chrono::milliseconds drain_time(const application& app, bool has_store,
                                     std::vector<std::string> node_line) {
  const auto options = read(app, has_store, node_line);
  refuse_unheard(app, has_store, std::move(node_line), options);
  for (const auto& doubt : options.doubts())
    std::fprintf(stderr, "%s: %s\n", cluster::program_name().c_str(), doubt.c_str());
  return options.drain;
}

using make_children = std::function<std::vector<child>(const services& names)>;

/// Stands for all children of an application until what makes them stops failing.
child all_later(const make_children& make, const services& names, const supervisor_flags& flags) {
  child later;
  later.spec.id = "children";
  later.spec.type = child_type::supervisor;
  later.spec.shutdown = shutdown_policy::infinity();
  later.reports_ready = true;
  later.start = [=](caf::actor_system& system, const caf::actor& above) {
    return spawn_supervisor(system,
                            {.name = "children", .flags = flags, .children = make(names), .parent = above});
  };
  return later;
}

/// A service that cannot start yet, as what it needs elsewhere is missing, keeps neither the store nor other
/// services from serving: it is tried again.
application patient(application app) {
  if (!app.flags.retry_first_starts) app.flags.retry_first_starts = true;
  if (app.children)
    app.children = [make = app.children, flags = app.flags](const services& names) -> std::vector<child> {
      try {
        return make(names);
      } catch (const std::logic_error&) {
        throw;  // a mistake of the program, which time does not cure
      } catch (...) {
        return {all_later(make, names, flags)};
      }
    };
  app.configure = [configure = app.configure](caf::actor_system_config& config) {
    if (configure) configure(config);
    learn_errors_of(config);
  };
  return app;
}

/// Adds commands such as `keys` and `states` and their options, unless the application has its own of those
/// names.
application with_administration(application app, const cluster::store_support& store) {
  const auto declared = with_parts_taken_in(app);
  std::vector parts{reminder_admin(declared.states), key_admin(declared.states),
                    outbox_admin(declared.states)};
  if (declared.children) parts.push_back(trace_export());
  std::vector<program_command> commands;
  for (auto& part : parts) {
    std::ranges::move(std::exchange(part.commands, {}), std::back_inserter(commands));
    std::erase_if(part.options, [&](const application_option& option) {
      return std::ranges::count(declared.options, option.name, &application_option::name) > 0;
    });
    if (part.children) app.parts.push_back(std::move(part));
  }
  commands.push_back(
      {"states", "List or delete replicated data that this program no longer uses", run_states_command});
  const backups::program_data program{store, declared.states};
  commands.push_back({"backups", "Manage continuous backups, verify them, or restore single keys",
                      std::bind_front(backups::run_backups_command, program)});
  commands.push_back({"audit", "List or export the administrative changes",
                      std::bind_front(backups::run_audit_command, program)});
  app = with_parts_taken_in(std::move(app));
  for (auto& command : commands)
    if (std::ranges::count(app.commands, command.name, &program_command::name) == 0)
      app.commands.push_back(std::move(command));
  return app;
}

std::string node_help(const application& app, bool has_store, std::string name) {
  std::string help = "--help";
  std::array<char*, 2> words{name.data(), help.data()};
  try {
    node::parse_node_options(static_cast<int>(words.size()), words.data(), app.name, app.options, has_store);
  } catch (const node::options_exit& end) {
    return end.what();
  }
  return {};
}

/// The exit code of a command, unless it seems that all is well and its output was lost.
int with_output(const std::string& program, int code) {
  const auto lost = cluster::finish_stdio();
  if (lost.empty()) return code;
  std::fprintf(stderr, "%s: the output cannot be written: %s\n", program.c_str(), lost.c_str());
  return code == 0 ? number(cluster::exit_code::unhealthy) : code;
}

/// If one of the three standard descriptors is closed, the next file gets its number, and log lines with it.
/// What a command says to a closed output is lost, and that stays an error.
void fill_closed_descriptors(bool is_node) {
  for (const int one : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO})
    if (::fcntl(one, F_GETFD) < 0) ::open("/dev/null", one == STDOUT_FILENO && !is_node ? O_RDONLY : O_RDWR);
}

}  // namespace

int node::run_program_with(const primary_service_factory& primary, int argc, char** argv,
                           const application& given) {
  const auto app = with_administration(with_isolation(given), primary.store);
  cluster::set_program_name(app.name);
  const std::string_view command = argc > 1 ? argv[1] : "";
  const bool is_own = std::ranges::count(app.commands, command, &program_command::name) > 0;
  const bool runs_node = command == "node" || (!is_own && (command == "create" || command == "join"));
  fill_closed_descriptors(runs_node);
  // What a node keeps and says is for its owner. Certificates are made for others, too.
  if (!command.starts_with("certificate")) ::umask(::umask(0) | S_IRWXG | S_IRWXO);
  if (runs_node) {
    cluster::launcher_link::of_process();  // first of all: it may be gone already
    return with_output(app.name, run_node_with(primary, argc - 1, argv + 1, patient(app)));
  }
  report_crashes();
  std::vector<std::pair<std::string, std::string>> others;
  for (const auto& one : app.commands) {
    if (command == one.name) return with_output(app.name, one.run(argc - 1, argv + 1));
    others.emplace_back(one.name, one.help);
  }
  const bool has_store = primary.store.has_store;
  const auto read_line = [&](std::vector<std::string> line) {
    return drain_time(app, has_store, std::move(line));
  };
  command_helps helps;
  for (const std::string name : {"node", "create", "join"})
    if (std::ranges::count(app.commands, name, &program_command::name) == 0)
      helps[name] = [&app, has_store, name] { return node_help(app, has_store, name); };
  return run_command_line({.store = backups::with_archives({primary.store, app.states}),
                           .drain_time = read_line,
                           .helps = std::move(helps),
                           .app_version = app.version},
                          argc, argv, others);
}

}  // namespace bulwark
