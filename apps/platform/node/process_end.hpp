// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>

#include "bulwark/actors/certificates.hpp"

/// Defines how a node exits. systemd restarts it after every exit code except 0, 2 and 73.
namespace bulwark::node {

inline constexpr int exit_usage = 2;
inline constexpr int exit_gave_up = 70;
inline constexpr int exit_data = 73;
inline constexpr int exit_not_started = 74;
inline constexpr int exit_to_restart = 75;

/// A full or read-only disk may recover, so it gives a code that is retried.
[[nodiscard]] int exit_code_for_data_problem(const std::filesystem::path& data);
/// A wrong clock may be corrected, so it also gives a code that is retried.
[[nodiscard]] int exit_code_for_tls_problem(const tls_files& files);

/// Waits for the log to be written, but not for other threads.
[[noreturn]] void end_process(int code);

/// Runs the same command again in this process, for a node that nothing else would restart.
[[noreturn]] void restart_in_place();
[[nodiscard]] bool is_restart_in_place();

}  // namespace bulwark::node
