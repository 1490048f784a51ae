// SPDX-License-Identifier: BSD-3-Clause
#include "help_text.hpp"

namespace bulwark {

namespace {

/// Returns the words that precede the command in its usage line, such as "bulwark member".
std::string parent_path_of(const CLI::App& command) {
  const auto* parent = command.get_parent();
  if (!parent) return {};
  const auto prefix = parent_path_of(*parent);
  return prefix.empty() ? parent->get_name() : prefix + " " + parent->get_name();
}

}  // namespace

std::string help_of(const CLI::App& command, const command_helps& external_helps) {
  const auto* parent = command.get_parent();
  const auto found = external_helps.find(command.get_name());
  const bool is_external = parent && !parent->get_parent() && found != external_helps.end();
  return is_external ? found->second() : command.help(parent_path_of(command));
}

std::string all_help(const CLI::App& command, const command_helps& external_helps) {
  auto text = help_of(command, external_helps);
  for (const auto* subcommand : command.get_subcommands([](const CLI::App*) { return true; }))
    text += "\n" + std::string(80, '-') + "\n" + all_help(*subcommand, external_helps);
  return text;
}

}  // namespace bulwark
