// SPDX-License-Identifier: BSD-3-Clause
#include <CLI/CLI.hpp>
#include <exception>
#include <iostream>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bulwark/cluster/checked_output.hpp"
#include "bulwark/cluster/own_command.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "command_registry.hpp"
#include "help_text.hpp"
#include "store_commands.hpp"

namespace bulwark {

namespace {

using cluster::exit_code;
using cluster::failure;

/// Lists the commands that the program handles before it calls run_command_line(). They parse their own
/// options, and replace built-in commands of the same name.
void list_program_commands(cluster::command_registry& commands,
                           const std::vector<std::pair<std::string, std::string>>& others) {
  using cluster::help_topic;
  commands.add_bare({help_topic::deploy, 10}, "create",
                    "Create a cluster that other machines can join, and run its first node");
  commands.add_bare({help_topic::deploy, 30}, "join",
                    "Join a cluster with a token from `invite`, and run the new node");
  commands.add_bare({help_topic::deploy, 40}, "node", "Run one node in the foreground");
  for (const auto& [name, summary] : others) {
    auto& command =
        commands.add_bare({name == "demo" ? help_topic::local : help_topic::application}, name, summary);
    const auto invocation = cluster::program_name() + ' ' + name;
    command.prefix_command()->footer("More on this command: `" + invocation + " --help`");
    // This parser sees the command only if an option precedes it.
    commands.set_action(command, [invocation](const cluster::common_options&) -> exit_code {
      throw failure(exit_code::usage, "this command takes its options after its name",
                    "write `" + invocation + " ... --dir DIR`");
    });
  }
}

exit_code parse_and_run(cluster::command_registry& commands, int argc, char** argv) {
  cluster::command_registry::action action;
  try {
    action = commands.parse(argc, argv);
  } catch (const CLI::CallForAllHelp&) {
    std::cout << all_help(commands.root(), commands.program().helps);
    return exit_code::ok;
  } catch (const CLI::Success& e) {  // --help
    commands.root().exit(e);
    return exit_code::ok;
  } catch (const CLI::ParseError& e) {
    throw failure(exit_code::usage, e.what(), "see `bulwark --help`, or `bulwark COMMAND --help`");
  }
  if (action) return action(commands.common());
  std::cout << commands.root().help() << std::flush;
  return exit_code::usage;
}

/// Before the parse has succeeded, failures too are shown as the user seems to want them.
bool asks_for_json(int argc, char** argv) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view word = argv[i];
    const std::string_view next = i + 1 < argc ? argv[i + 1] : "";
    if (word == "-ojson" || word == "--output=json") return true;
    if ((word == "-o" || word == "--output") && next == "json") return true;
  }
  return false;
}

/// Where --dir points, for commands in messages; empty if it was left out.
std::string directory_for_advice(const cluster::common_options& common) {
  return common.directory.empty() ? "" : cluster::resolve_directory(common.directory).root().string();
}

}  // namespace

int run_command_line(cluster::program_context program, int argc, char** argv,
                     const std::vector<std::pair<std::string, std::string>>& others) {
  cluster::own_command();  // as of where the user stands
  const bool json = asks_for_json(argc, argv);
  cluster::command_registry commands{std::move(program)};
  declare_all_commands(commands);
  list_program_commands(commands, others);
  cluster::checked_output output;
  const auto fail = [&](const failure& why) {
    std::cout.flush();  // what was said before comes before
    show_failure(why, json, commands.common().no_colour, directory_for_advice(commands.common()));
    return number(why.code());
  };
  int code = 0;
  try {
    code = number(parse_and_run(commands, argc, argv));
  } catch (const failure& e) {
    code = fail(e);
  } catch (const std::exception& e) {
    code = fail(failure(exit_code::unhealthy, e.what()));
  }
  const auto lost = output.finish();
  if (lost.empty()) return code;
  fail(failure(exit_code::unhealthy, "the output cannot be written: " + lost));
  return code == 0 ? number(exit_code::unhealthy) : code;
}

}  // namespace bulwark
