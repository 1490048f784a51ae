// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <CLI/CLI.hpp>
#include <array>
#include <chrono>
#include <string>

#include "bulwark/cluster/cluster_config.hpp"
#include "bulwark/cluster/common_options.hpp"

/// These functions declare the options that several commands share. The variables must outlive the parsing.
namespace bulwark::cluster {

/// This is the default value of --wait.
inline constexpr std::chrono::seconds default_wait{60};

/// These common options select a cluster through its admin ports.
inline constexpr std::array remote_option_names{"--context", "--at", "--token-file"};

/// Adds the options that all commands on a cluster accept. `format` receives the value of --output. If `node`
/// is not null, it receives a value of --at that is a node's name instead of an address.
void add_common_options(CLI::App& command, common_options& common, std::string& format,
                        std::string* node = nullptr);
/// Adds --output. The caller validates the value.
void add_output_option(CLI::App& command, std::string& format);
/// Adds the required argument NODE.
void add_node_argument(CLI::App& command, std::string& node);
/// Adds --wait. The help shows the current value of `wait` as the default.
void add_wait_option(CLI::App& command, std::chrono::seconds& wait, const std::string& help);
/// Adds the options that set the size and the ports of a new local cluster.
void add_new_cluster_options(CLI::App& command, cluster_wish& wish, bool has_store);

/// Sets the explanation that follows the options in a command's help. Subcommands added later inherit it.
void set_details(CLI::App& command, const std::string& details);

/// Warns about each of `remote_option_names` that was given before or after the name of `command`. Commands
/// that contact no cluster call this. They do not fail, because scripts pass the same options to every
/// command.
void warn_about_remote_options(const CLI::App& command);

}  // namespace bulwark::cluster
