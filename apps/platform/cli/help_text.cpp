// SPDX-License-Identifier: BSD-3-Clause
#include "help_text.hpp"

namespace bulwark {

namespace {

/// "bulwark member", for the line that shows the usage.
std::string names_above(const CLI::App& command) {
  const auto* parent = command.get_parent();
  if (!parent) return {};
  const auto above = names_above(*parent);
  return above.empty() ? parent->get_name() : above + " " + parent->get_name();
}

}  // namespace

std::string help_of(const CLI::App& command, const command_helps& own) {
  const auto* parent = command.get_parent();
  const auto found = own.find(command.get_name());
  const bool reads_own = parent && !parent->get_parent() && found != own.end();
  return reads_own ? found->second() : command.help(names_above(command));
}

std::string all_help(const CLI::App& command, const command_helps& own) {
  auto text = help_of(command, own);
  for (const auto* one : command.get_subcommands([](const CLI::App*) { return true; }))
    text += "\n" + std::string(80, '-') + "\n" + all_help(*one, own);
  return text;
}

}  // namespace bulwark
