// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "admin/store_support.hpp"
#include "bulwark/cluster/commands.hpp"
#include "program_context.hpp"

// These functions work like their public overloads, but with the given store. The public overloads are
// defined in apps/bulwark/src/saved_store.cpp; calling one of them links the key-value store into the
// program.

namespace bulwark::cluster {

exit_code run_up(const store_support& store, const common_options& common, const up_options& options);
exit_code run_snapshot_save(const store_support& store, const common_options& common,
                            const std::string& file);
exit_code run_snapshot_save_from(const store_support& store, const common_options& common,
                                 const std::string& file, const std::string& node);
exit_code run_snapshot_verify(const store_support& store, const common_options& common,
                              const std::string& file, const restore_request* options = nullptr);
exit_code run_snapshot_restore(const store_support& store, const common_options& common,
                               const std::string& file, const cluster_wish& wish,
                               const restore_request* options = nullptr);

/// Saves a backup as run_snapshot_save() does, but prints nothing.
void save_backup_quietly(const common_options& common, const std::string& file);

}  // namespace bulwark::cluster

namespace bulwark {

int run_command_line(cluster::program_context program, int argc, char** argv,
                     const std::vector<std::pair<std::string, std::string>>& others);

}  // namespace bulwark
