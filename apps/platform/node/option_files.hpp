// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming)
class App;
}

/// The files from which a node reads options: the one that `create` or `join` has saved, and that of
/// --config.
namespace bulwark::node {

inline constexpr const char* application_group = "Options of the application";

[[nodiscard]] inline std::filesystem::path saved_options_in(const std::filesystem::path& data) {
  return data / "options.toml";
}

/// Returns the saved options, those of --config and the typed ones as arguments. Later ones win. Throws
/// options_exit.
[[nodiscard]] std::vector<std::string> arguments_with_files(const CLI::App& parser,
                                                            const std::string& command,
                                                            const std::vector<std::string>& typed);

/// Adds the typed options that later starts should use to those that are saved in `data`. The parser must
/// have read them.
[[nodiscard]] std::string options_as_toml(const CLI::App& parser, const std::vector<std::string>& typed,
                                          const std::filesystem::path& data);

/// Splits at commas and spaces, and leaves out empty items.
[[nodiscard]] std::vector<std::string> items_of_list(std::string list);

}  // namespace bulwark::node
