// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <vector>

#include "admin/store_support.hpp"
#include "bulwark/consensus/application_part.hpp"

namespace bulwark::backups {

/// Has what the commands need of the program to replay an archive.
struct program_data {
  cluster::store_support store;
  std::vector<consensus::replicated_state> states;
};

/// Returns the store with its function `extract_archive`.
[[nodiscard]] cluster::store_support with_archives(const program_data& program);

/// These are the commands `backups` and `audit`.
int run_backups_command(const program_data& program, int argc, char** argv);
int run_audit_command(const program_data& program, int argc, char** argv);

}  // namespace bulwark::backups
