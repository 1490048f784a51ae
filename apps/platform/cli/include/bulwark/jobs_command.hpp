// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// This header is internal and is not installed.

namespace bulwark {

/// Each function runs one command and returns its exit code. `argv[0]` is the command's name.
int run_jobs_command(int argc, char** argv);
int run_keys_command(int argc, char** argv);
int run_outbox_command(int argc, char** argv);
int run_trace_command(int argc, char** argv);
int run_reminders_command(int argc, char** argv);
int run_schedules_command(int argc, char** argv);
int run_states_command(int argc, char** argv);
int run_transactions_command(int argc, char** argv);
int run_workflows_command(int argc, char** argv);

}  // namespace bulwark
