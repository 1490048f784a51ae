// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <string>
#include <string_view>

namespace bulwark::cluster {

/// How a shell calls this program.
struct program_call {
  std::string name;    ///< of its file
  std::string folder;  ///< where the file lies, if a shell does not find the name by itself; else empty
  std::string path;    ///< calls it from where this process began: the name, or a path; quoted
};

/// The program `file` for a shell with this PATH, in the folder `here`.
program_call call_of(const std::filesystem::path& file, std::string_view search_path,
                     const std::filesystem::path& here);

/// The program of this process, as of the first call, which comes before the process changes its folder.
const program_call& own_command();

/// Makes with_commands() repeat an option that names a remote cluster: --at, --context or --token-file.
void repeat_in_advice(const std::string& option, const std::string& value);

/// Advice that names commands as `bulwark ps`, with each of them in a form that can be pasted into a shell:
/// by a path if need be, and with `--dir DIRECTORY` where it is understood. `directory` may be empty.
std::string with_commands(std::string_view advice, const std::string& directory);

}  // namespace bulwark::cluster
