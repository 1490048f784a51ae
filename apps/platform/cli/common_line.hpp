// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <CLI/CLI.hpp>
#include <chrono>
#include <string>

#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/own_command.hpp"
#include "bulwark/cluster/program_name.hpp"

namespace bulwark::cluster {

/// The options that all commands on a cluster take. `format` gets what follows -o. `node` gets an `--at`
/// that is no address; may be null.
inline void add_common_options(CLI::App& to, common_options& into, std::string& format,
                               std::string* node = nullptr) {
  to.add_option("--dir", into.directory,
                "Directory of the cluster, or of a node that has an address (default: $XDG_STATE_HOME/" +
                    program_name() + "/default, or ~/.local/state/" + program_name() + "/default)");
  const std::string at_help = node ? "The node that asks it (default: the first that runs); or HOST:PORT for "
                                     "administration of a node"
                                   : "HOST:PORT for administration of a node, on any machine";
  to.add_option("--at", at_help)->type_name("TEXT")->each([&into, node](const std::string& given) {
    (node && given.find(':') == std::string::npos ? *node : into.at) = given;
    if (!into.at.empty()) repeat_in_advice("--at", into.at);
  });
  to.add_option("--context", into.context, "The cluster, if `login` has saved several")
      ->each([](const std::string& name) { repeat_in_advice("--context", name); });
  to.add_option("--token-file", into.token_file, "With --at: a person's token, in place of a login")
      ->each([](const std::string& path) {
        // A token that was pasted in place of its file must not be printed.
        if (std::error_code ignored; std::filesystem::exists(path, ignored))
          repeat_in_advice("--token-file", path);
      });
  to.add_option("-o,--output", format, "table (default) or json");
  to.add_option_function<int>(
        "--timeout", [&into](int ms) { into.timeout = std::chrono::milliseconds{ms}; },
        "How long one process may take to answer, in ms (default 500)")
      ->check(CLI::Range(1, 3600000));
  to.add_flag("--no-color", into.no_colour,
              "No colours; they are off anyway if NO_COLOR is set or on a pipe");
}

}  // namespace bulwark::cluster
