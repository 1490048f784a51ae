// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <CLI/CLI.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "bulwark/cluster/commands.hpp"
#include "command_options.hpp"
#include "program_context.hpp"

namespace bulwark::cluster {

/// Names the sections of `--help`, in the order in which they appear.
enum class help_topic { local, deploy, monitor, application, maintain, data, access, faults, program };

/// Places a command in `--help`. Within a topic, lower ranks come first.
struct help_position {
  help_topic topic;
  int rank = 100;
};

/// Collects the commands of the program, and records which one the command line selects. Not thread-safe.
///
/// To add a command, define `void declare_NAME_command(command_registry&)` in cli/NAME_command.cpp, and list
/// that file in CMakeLists.txt. drain_command.cpp is a short example.
class command_registry {
 public:
  /// Runs a command after its arguments have been parsed. Errors: throws failure.
  using action = std::function<exit_code(const common_options&)>;

  explicit command_registry(program_context program);

  /// Creates the variables that a command's options are parsed into. They live as long as the registry.
  template <class Arguments>
  [[nodiscard]] Arguments& make_arguments() {
    const auto arguments = std::make_shared<Arguments>();
    arguments_.push_back(arguments);
    return *arguments;
  }

  /// Adds a command that accepts the common options.
  CLI::App& add(help_position position, const std::string& name, const std::string& summary, action run);
  /// Adds a subcommand that accepts the common options.
  CLI::App& add_to(CLI::App& group, const std::string& name, const std::string& summary, action run);
  /// Adds a command that requires a subcommand, such as `member`.
  CLI::App& add_group(help_position position, const std::string& name, const std::string& summary);
  /// Adds a command without options or an action. It replaces any earlier command of the same name.
  CLI::App& add_bare(help_position position, const std::string& name, const std::string& summary);

  /// Sets the action that runs if the command line selects `command`.
  void set_action(CLI::App& command, action run);
  /// Adds the common options to a command. See add_common_options() for `node`.
  void accept_common_options(CLI::App& command, std::string* node = nullptr);
  /// Adds --output, but none of the other common options.
  void accept_output_option(CLI::App& command);

  /// Parses the command line, and returns the selected action, if any. Errors: throws CLI::ParseError or
  /// failure (usage).
  [[nodiscard]] action parse(int argc, char** argv);

  [[nodiscard]] CLI::App& root() { return root_; }
  [[nodiscard]] const program_context& program() const { return program_; }
  [[nodiscard]] const common_options& common() const { return common_; }

 private:
  void group_by_topic();

  const program_context program_;
  CLI::App root_;
  common_options common_;
  std::string format_ = "table";
  std::vector<std::shared_ptr<void>> arguments_;
  std::map<std::string, help_position> positions_;
  action selected_;
};

/// Calls every `declare_NAME_command`. cmake/declare_commands.cmake generates the definition.
void declare_all_commands(command_registry& commands);

}  // namespace bulwark::cluster
