// SPDX-License-Identifier: BSD-3-Clause
#include "command_registry.hpp"

#include <set>
#include <tuple>
#include <utility>

#include "bulwark/cluster/program_name.hpp"

namespace bulwark::cluster {

namespace {

/// Titles may contain only words and spaces, because apps/package/from_help parses them.
const char* topic_title(help_topic topic) {
  switch (topic) {
    case help_topic::local: return "Run a cluster on this machine";
    case help_topic::deploy: return "Run a cluster on several machines";
    case help_topic::monitor: return "Monitor a cluster";
    case help_topic::application: return "Work with the application";
    case help_topic::maintain: return "Maintain nodes";
    case help_topic::data: return "Back up and repair data";
    case help_topic::access: return "Manage access and TLS";
    case help_topic::faults: return "Test fault tolerance";
    case help_topic::program: break;
  }
  return "Get help";
}

}  // namespace

command_registry::command_registry(program_context program)
    : program_{std::move(program)},
      root_{program_name() + ": run fault-tolerant services on a replicated cluster", program_name()} {
  root_.require_subcommand(0, 1);
  // The last occurrence of an option wins. Scripts rely on this to override the options that they forward.
  root_.option_defaults()->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  // The manual page takes the text before "More on" as its section on exit codes.
  root_.footer(in_own_words(
      "Exit codes: 0 success, 1 failed or unhealthy, 2 invalid usage, 3 cluster unreachable, 4 no quorum.\n"
      "More on a command: `bulwark COMMAND --help`"));
  root_.set_help_all_flag("--help-all", "Print the help of every command and exit");
  accept_common_options(root_);
}

CLI::App& command_registry::add(help_position position, const std::string& name, const std::string& summary,
                                action run) {
  auto& command = add_bare(position, name, summary);
  set_action(command, std::move(run));
  accept_common_options(command);
  return command;
}

CLI::App& command_registry::add_to(CLI::App& group, const std::string& name, const std::string& summary,
                                   action run) {
  auto& command = *group.add_subcommand(name, summary);
  set_action(command, std::move(run));
  accept_common_options(command);
  return command;
}

CLI::App& command_registry::add_group(help_position position, const std::string& name,
                                      const std::string& summary) {
  return *add_bare(position, name, summary).require_subcommand(1);
}

CLI::App& command_registry::add_bare(help_position position, const std::string& name,
                                     const std::string& summary) {
  if (positions_.contains(name)) root_.remove_subcommand(root_.get_subcommand(name));
  positions_.insert_or_assign(name, position);
  return *root_.add_subcommand(name, summary);
}

void command_registry::set_action(CLI::App& command, action run) {
  // CLI11 calls the root's callback last, so a flag such as --version takes precedence over a command.
  command.callback([this, run = std::move(run)] { selected_ = run; });
}

void command_registry::accept_common_options(CLI::App& command, std::string* node) {
  add_common_options(command, common_, format_, node);
}

void command_registry::accept_output_option(CLI::App& command) { add_output_option(command, format_); }

command_registry::action command_registry::parse(int argc, char** argv) {
  group_by_topic();
  root_.parse(argc, argv);
  if (format_ != "table" && format_ != "json")
    throw failure(exit_code::usage, "-o " + format_ + ": unknown format", "expected table or json");
  common_.json = format_ == "json";
  return selected_;
}

// CLI11 lists commands in the order in which they were added, so they are added again in the desired order.
// Their groups are set only now, because subcommands would otherwise inherit them.
void command_registry::group_by_topic() {
  std::set<std::tuple<help_topic, int, std::string>> ordered;
  for (const auto& [name, position] : positions_) ordered.emplace(position.topic, position.rank, name);
  for (const auto& [topic, rank, name] : ordered) {
    auto command = root_.get_subcommand_ptr(name);
    root_.remove_subcommand(command.get());
    root_.add_subcommand(std::move(command))->group(topic_title(topic));
  }
}

}  // namespace bulwark::cluster
