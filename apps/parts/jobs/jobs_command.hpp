// SPDX-License-Identifier: BSD-3-Clause
#pragma once

namespace bulwark {

/// The service that the command `jobs` asks. It takes and gives JSON, which is no interface for others.
inline constexpr const char* job_desk_name = "job-desk";

/// Gets the command line from `jobs` on; returns the exit code.
int run_jobs_command(int argc, char** argv);

}  // namespace bulwark
