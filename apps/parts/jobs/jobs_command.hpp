// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "control/job_desk_name.hpp"

namespace bulwark {

/// Gets the command line from `jobs` on; returns the exit code.
int run_jobs_command(int argc, char** argv);

}  // namespace bulwark
