// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/own_command.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>
#include <system_error>

#include "bulwark/cluster/child_process.hpp"
#include "bulwark/cluster/plain_text.hpp"

namespace bulwark::cluster {

namespace {

namespace fs = std::filesystem;

constexpr std::string_view command_prefix{"`bulwark "};

/// Returns the file that a shell runs for the name, or an empty path if there is none.
fs::path find_in_path(const fs::path& name, std::string_view search_path, const fs::path& here) {
  while (!search_path.empty()) {
    const auto end = std::min(search_path.find(':'), search_path.size());
    auto candidate = here / search_path.substr(0, end) / name;  // An empty entry means the working directory.
    std::error_code missing;
    if (::access(candidate.c_str(), X_OK) == 0 && fs::is_regular_file(candidate, missing)) return candidate;
    search_path.remove_prefix(std::min(end + 1, search_path.size()));
  }
  return {};
}

/// Returns whether a suggested command works on a cluster's directory and does not name one yet.
bool takes_directory(std::string_view command) {
  constexpr std::array<std::string_view, 10> excluded{
      "create", "join", "login", "node", "certificate", "certificates", "demo", "version", "help", "COMMAND"};
  const auto name = command.substr(0, command.find(' '));
  return !name.starts_with('-') && !std::ranges::contains(excluded, name) && !command.contains("--dir") &&
         !command.contains("--help");
}

std::map<std::string, std::string>& remote_options() {
  static std::map<std::string, std::string> options;
  return options;
}

/// Returns the options by which a suggested command reaches the same cluster as this one.
std::string cluster_options_for(std::string_view command, const std::string& directory) {
  constexpr std::array<std::string_view, 6> local_commands{"up", "down", "pause", "resume", "rebuild", "log"};
  const auto& remote = remote_options();
  std::string options;
  if (!directory.empty() && !remote.contains("--context") && !remote.contains("--token-file"))
    options = " --dir " + shell_word(directory);
  if (!std::ranges::contains(local_commands, command.substr(0, command.find(' '))))
    for (const auto& [option, value] : remote) options += ' ' + option + ' ' + shell_word(value);
  return options;
}

}  // namespace

void repeat_in_advice(const std::string& option, const std::string& value) {
  remote_options()[option] = value;
}

program_call call_of(const fs::path& file, std::string_view search_path, const fs::path& here) {
  const auto name = file.filename();
  std::error_code missing;
  if (fs::equivalent(find_in_path(name, search_path, here), file, missing))
    return {name.string(), {}, shell_word(name.string())};
  auto path = file.lexically_relative(here);
  if (path.empty() || path.begin()->string() == "..") path = file;
  if (!path.has_parent_path()) path = "." / path;
  return {name.string(), file.parent_path().string(), shell_word(path.string())};
}

const program_call& own_command() {
  static const auto call = [] {
    const char* search_path = std::getenv("PATH");
    std::error_code ignored;
    return call_of(own_program(), search_path ? search_path : "", fs::current_path(ignored));
  }();
  return call;
}

std::string with_commands(std::string_view advice, const std::string& directory) {
  return with_commands(advice, directory, own_command().path);
}

std::string with_commands(std::string_view advice, const std::string& directory, const std::string& program) {
  std::string rewritten;
  for (auto at = advice.find(command_prefix); at != std::string_view::npos;
       at = advice.find(command_prefix)) {
    const auto begin = at + command_prefix.size();
    const auto end = std::min(advice.find('`', begin), advice.size());
    const auto command = advice.substr(begin, end - begin);
    rewritten += std::string{advice.substr(0, at)} + "`" + program + " " + std::string{command};
    if (takes_directory(command)) rewritten += cluster_options_for(command, directory);
    advice.remove_prefix(end);
  }
  return rewritten + std::string{advice};
}

}  // namespace bulwark::cluster
