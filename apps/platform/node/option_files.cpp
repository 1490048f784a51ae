// SPDX-License-Identifier: BSD-3-Clause
#include "option_files.hpp"

#include <toml++/toml.h>
#include <CLI/CLI.hpp>
#include <algorithm>
#include <array>
#include <cstdio>
#include <iterator>
#include <optional>
#include <sstream>

#include "admin/node_file.hpp"
#include "admin/restore_request.hpp"
#include "bulwark/node/options.hpp"
#include "enrollment_options.hpp"
#include "process_end.hpp"

namespace bulwark::node {
namespace {

using argument_list = std::vector<std::string>;

/// These options are not saved, because they apply to one start only or are stored in node.json.
constexpr std::array unsaved_options{"--data",     "--address",    "--listen",    "--zone",
                                     "--join",     "--token-file", "--restore",   "--set-aside",
                                     "--no-start", "--supervised", "--client-tls"};

std::string value_text(const toml::node& value) {  // NOLINT(misc-no-recursion): as deep as the list
  if (const auto* text = value.as_string()) return text->get();
  if (const auto* list = value.as_array()) {
    std::string joined;
    for (const auto& item : *list) joined += (joined.empty() ? "" : ",") + value_text(item);
    return joined;
  }
  std::ostringstream out;
  value.visit([&out](const auto& plain) {
    if constexpr (toml::is_value<decltype(plain)>) out << plain;
  });
  return out.str();
}

toml::table read_toml(const std::string& path) try {
  return toml::parse_file(path);
} catch (const toml::parse_error& problem) {
  std::ostringstream text;
  text << path << ':' << problem.source().begin.line << ": " << problem.description();
  throw options_exit{exit_usage, text.str()};
}

/// Turns the file into arguments of the command line, so that both are read by one set of rules.
argument_list arguments_of_file(const CLI::App& parser, const std::string& path, bool is_saved) {
  argument_list arguments;
  for (auto&& [key, value] : read_toml(path)) {
    const std::string name{key.str()};
    if (name == "config" && !is_saved)
      throw options_exit{exit_usage, path + ": a configuration file cannot name another one"};
    if (value.is_table())
      throw options_exit{
          exit_usage,
          (path + ": [").append(name).append("] is a table; expected only lines of the form name = value")};
    const auto* option = parser.get_option_no_throw("--" + name);
    const auto text = value_text(value);
    if (!option && is_saved)  // An upgrade of the application may have removed it.
      std::fprintf(stderr, "%s: this program has no option %s; remove that line\n", path.c_str(),
                   name.c_str());
    else if (!text.empty() || !option || option->get_group() == application_group)
      arguments.push_back(("--" + name).append("=").append(text));
  }
  return arguments;
}

/// Looks for the last value of an option, before anything is parsed.
std::optional<std::string> value_in(const argument_list& arguments, const std::string& name) {
  std::optional<std::string> found;
  for (std::size_t index = 0; index < arguments.size(); ++index) {
    if (arguments[index] == name) found = index + 1 < arguments.size() ? arguments[index + 1] : "";
    if (arguments[index].starts_with(name + '=')) found = arguments[index].substr(name.size() + 1);
  }
  return found;
}

argument_list arguments_of_config(const CLI::App& parser, const argument_list& arguments) {
  const auto path = value_in(arguments, "--config").value_or("");
  return path.empty() ? argument_list{} : arguments_of_file(parser, path, false);
}

argument_list concatenated(argument_list first, const argument_list& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

/// Returns the saved options of the node that the arguments mean, which by default is the one in the default
/// directory.
argument_list saved_arguments(const CLI::App& parser, const argument_list& given) {
  if (value_in(given, "--id") || value_in(given, "--help") || value_in(given, "-h")) return {};
  const auto named = value_in(given, "--data");
  const auto data = named ? std::filesystem::path{*named} : default_node_data();
  argument_list saved;
  if (std::error_code ignored; std::filesystem::exists(saved_options_in(data), ignored))
    saved = arguments_of_file(parser, saved_options_in(data), true);
  // Another --config replaces the saved one only if that file is gone.
  if (std::error_code ignored; !value_in(given, "--config") ||
                               std::filesystem::exists(value_in(saved, "--config").value_or(""), ignored))
    saved = concatenated(arguments_of_config(parser, saved), saved);
  return concatenated(saved, {"--data=" + data.string()});
}

}  // namespace

argument_list arguments_with_files(const CLI::App& parser, const std::string& command,
                                   const argument_list& typed) {
  auto given = concatenated(arguments_of_config(parser, typed), typed);
  if (command != "create") given = concatenated(saved_arguments(parser, given), given);
  // After "--name=", CLI11 would take the next argument for the value.
  argument_list arguments;
  for (const auto& argument : given) {
    const bool is_empty = argument.starts_with("--") && argument.find('=') == argument.size() - 1;
    arguments.push_back(is_empty ? argument.substr(0, argument.size() - 1) : argument);
    if (is_empty) arguments.emplace_back();
  }
  return arguments;
}

std::string options_as_toml(const CLI::App& parser, const argument_list& typed,
                            const std::filesystem::path& data) {
  constexpr std::array file_suffixes{"-config", "-cert", "-key", "-ca", "-file"};
  toml::table saved;
  if (std::error_code ignored; std::filesystem::exists(saved_options_in(data), ignored))
    saved = read_toml(saved_options_in(data));
  for (const auto* option : parser.get_options()) {
    const auto name = option->get_name();
    if (!name.starts_with("--") || option->count() == 0 || !value_in(typed, name) ||
        std::ranges::contains(unsaved_options, name) || option->get_group() == cluster::restore_option_group)
      continue;
    auto value = option->results().back();
    const bool names_file =
        std::ranges::any_of(file_suffixes, [&](const char* suffix) { return name.ends_with(suffix); });
    if (std::error_code ignored; names_file && std::filesystem::exists(value, ignored))
      value = std::filesystem::absolute(value);
    saved.insert_or_assign(name.substr(2), value);
  }
  std::ostringstream text;
  text << "# The options of `create` or `join`. Each start reads them; --config and the command line win.\n"
       << saved << '\n';
  return text.str();
}

std::vector<std::string> items_of_list(std::string list) {
  std::ranges::replace(list, ',', ' ');
  std::istringstream items{list};
  return {std::istream_iterator<std::string>{items}, {}};
}

}  // namespace bulwark::node
