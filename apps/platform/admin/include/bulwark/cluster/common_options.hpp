// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <string>

namespace bulwark::cluster {

/// Holds the options that all commands accept.
struct common_options {
  std::string directory;                   ///< --dir selects the cluster. Empty means the default directory.
  bool json = false;                       ///< -o json selects JSON output.
  bool no_colour = false;                  ///< --no-color disables colours.
  std::chrono::milliseconds timeout{500};  ///< --timeout limits the wait for each response.
  std::string at{};                        ///< --at is the admin address of a node, as HOST:PORT.
  std::string context{};                   ///< --context selects one of the clusters that `login` has saved.
  std::string token_file{};                ///< --token-file authenticates at `at`, instead of a context.
};

}  // namespace bulwark::cluster
