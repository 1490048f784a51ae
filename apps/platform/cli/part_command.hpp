// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "bulwark/cluster/commands.hpp"

/// These functions are shared by the commands that manage an application's components, such as `jobs`.
namespace bulwark {

/// Adds the common options, parses the command line and runs `action`. Prints any failure, and returns the
/// exit code.
int run_part_command(CLI::App& app, int argc, char** argv, cluster::common_options& common,
                     const std::function<void()>& action);

/// Asks a service of any node. Throws cluster::failure.
[[nodiscard]] nlohmann::ordered_json ask_part(const cluster::common_options& common,
                                              const std::string& service,
                                              const nlohmann::ordered_json& request);

/// Prints the reply as JSON if the user has asked for that, and otherwise calls `print_tables`.
void print_reply(const cluster::common_options& common, const nlohmann::ordered_json& reply,
                 const std::function<void()>& print_tables);

/// Formats a JSON value for a table. Null becomes "-".
[[nodiscard]] std::string text_of_cell(const nlohmann::ordered_json& value);
/// Prints a JSON array of objects as a table with one column for each of `fields`.
void print_rows(const nlohmann::ordered_json& rows, const std::vector<std::string>& fields);

/// Replaces an age such as "90m" with its number of seconds, or returns what is wrong with it.
std::string convert_age(std::string& text);

}  // namespace bulwark
