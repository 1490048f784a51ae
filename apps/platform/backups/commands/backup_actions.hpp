// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <nlohmann/json.hpp>

#include "admin/restore_request.hpp"
#include "bulwark/cluster/common_options.hpp"
#include "program_backups.hpp"

namespace bulwark::backups {

// These functions do the work of the subcommands of `backups`, and print its result. They throw
// cluster::failure.

/// Sends an admin request to the leader, and returns its response.
nlohmann::json ask_leader(const cluster::common_options& common, const nlohmann::json& request);
/// Fills in the location, the keys and the options of the running cluster's archive, unless a location is
/// given.
[[nodiscard]] cluster::restore_request with_cluster_archive(const cluster::common_options& common,
                                                            cluster::restore_request request);

struct backup_wish {
  cluster::archive_access archive{};
  std::uint32_t retention_s = 0, interval_s = 0, base_interval_s = 0;  ///< Zero keeps the present value.
  std::uint32_t wait_s = 30;
};

void show_backups(const cluster::common_options& common);
void turn_backups_on(const cluster::common_options& common, const backup_wish& wish);

struct reading_options {
  cluster::restore_request request{};
  std::string work_directory{};  ///< If it is empty, the folder for temporary files is used.

  [[nodiscard]] std::filesystem::path work_path() const;
};

void list_restore_points(const cluster::common_options& common, const cluster::restore_request& request);
void verify_archive(const program_data& program, const cluster::common_options& common,
                    const reading_options& options, bool checks_all);
void extract_backup(const program_data& program, const cluster::common_options& common,
                    const cluster::restore_request& request, const std::string& file);

struct key_selection {
  std::string service{}, key{};
  std::optional<std::string> prefix{};
  bool only_lists = false;
};

void restore_keys(const program_data& program, const cluster::common_options& common,
                  const reading_options& options, const key_selection& selection);

}  // namespace bulwark::backups
