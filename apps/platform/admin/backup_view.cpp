// SPDX-License-Identifier: BSD-3-Clause
#include "admin/backup_view.hpp"

#include "admin/json_fields.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/table.hpp"

namespace bulwark::cluster {

nlohmann::json backups_in(const cluster_view& view) {
  nlohmann::json newest;
  for (const auto& node : view.nodes) {
    const auto backups = parse_object(node.status_line).value("backups", nlohmann::json{});
    if (field<std::uint64_t>(backups, "version") > field<std::uint64_t>(newest, "version")) newest = backups;
  }
  return newest;
}

std::string backup_summary(const nlohmann::json& backups) {
  if (field<bool>(backups, "enabled") != true) return {};
  const auto age = [&](const char* subject, const char* time, const char* seconds) {
    if (!field<std::string>(backups, time)) return std::string{"there is no "} + subject + " yet";
    return std::string{"the newest "} + subject + " is " +
           spoken_time(field<double>(backups, seconds).value_or(0)) + " old";
  };
  return "\nbackups to " + one_line(field<std::string>(backups, "location").value_or("")) + ": " +
         age("restore point", "newest", "lag_seconds") + "; " +
         age("verified one", "verified", "verified_age_seconds") + '\n';
}

}  // namespace bulwark::cluster
