// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// This header is internal and is not installed.

namespace bulwark {

/// Gets the command line from `jobs` on; returns the exit code.
int run_jobs_command(int argc, char** argv);
/// The same for the commands `reminders` and `states`.
int run_reminders_command(int argc, char** argv);
int run_states_command(int argc, char** argv);

}  // namespace bulwark
