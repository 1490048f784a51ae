// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

namespace bulwark::cluster {

/// Describes how to invoke this program from a shell.
struct program_call {
  std::string name;    ///< Holds the file name of the program.
  std::string folder;  ///< Holds its directory, or is empty if a shell finds the program in PATH.
  std::string path;    ///< Holds the quoted name or path that works in the initial working directory.
};

/// Returns how to invoke `file` from a shell with the given PATH and the working directory `here`.
program_call call_of(const std::filesystem::path& file, std::string_view search_path,
                     const std::filesystem::path& here);

/// Returns how to invoke this program. The result is cached, and the first call must come before the process
/// changes its working directory.
const program_call& own_command();

/// Makes with_commands() repeat an option that names a remote cluster: --at, --context or --token-file.
void repeat_in_advice(const std::string& option, const std::string& value);

/// Rewrites commands such as `bulwark ps` in the advice so that they can be pasted into a shell. It adds the
/// program's path if necessary, and `--dir DIRECTORY` if the command accepts it. `directory` may be empty.
std::string with_commands(std::string_view advice, const std::string& directory);
/// Does the same, but starts each command with `program`. Use it if the reader's working directory is
/// unknown.
std::string with_commands(std::string_view advice, const std::string& directory, const std::string& program);

}  // namespace bulwark::cluster
