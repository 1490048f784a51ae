// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <sys/types.h>

#include <span>
#include <string>

namespace bulwark::cluster {

/// Lists what a node inherits from its launcher.
struct node_inheritance {
  char* const* environment;
  std::span<const int> descriptors;  ///< All others are closed, except the standard streams.
};

struct spawn_request {
  const char* program;
  std::span<const std::string> arguments;  ///< The list starts with argv[0].
  int output;
  int errors;
  /// If this is null, the program is looked up in PATH, and inherits the environment, the descriptors and the
  /// ignored signals (except SIGPIPE) of this process.
  const node_inheritance* node = nullptr;
};

/// Starts a program in its own process group, with /dev/null as standard input. The kernel kills it when the
/// calling thread exits. The caller must reap it; its exit code is 127 if the program cannot be executed.
/// Errors: throws std::system_error.
[[nodiscard]] pid_t spawn_process(const spawn_request& request);

}  // namespace bulwark::cluster
