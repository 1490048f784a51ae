// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>

#include "backups/archive/archive_writer.hpp"
#include "bulwark/consensus/core/state_machine.hpp"

namespace bulwark::cluster {

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(archive_access, location, key_files, endpoint, region,
                                                credentials_file, ca_file, profile)

}  // namespace bulwark::cluster

namespace bulwark::backups {

/// These types are stored in the log, so fields may only be added. None has a secret.
struct backup_settings {
  bool is_on = false;
  /// The first key file has the current key, and a second one the key before a rotation.
  cluster::archive_access archive{};
  std::string key_id{};
  std::uint32_t retention_s = 7 * 86'400, interval_s = 0, base_interval_s = 0;  ///< See archive_schedule.
  std::int64_t since_ms = 0;
  std::uint64_t damaged_base = 0;  ///< See archive_schedule for these two.
  std::string damage{};

  [[nodiscard]] archive_schedule schedule() const;
};

struct backup_state {
  std::uint64_t version = 0;           ///< Each command raises it.
  std::uint64_t settings_version = 0;  ///< This is the version that brought the settings.
  std::string owner{};                 ///< This random ID stands for the cluster in its archives.
  backup_settings settings{};
  archive_progress progress{};
  std::int64_t verified_ms = 0;  ///< `backups verify` has replayed the restore point of this time.
  bool is_work_paused = false;
};

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(backup_settings, is_on, archive, key_id, retention_s,
                                                interval_s, base_interval_s, since_ms, damaged_base, damage)
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(backup_state, version, settings_version, owner, settings,
                                                progress, verified_ms, is_work_paused)

/// Decorates the primary state machine with the state of continuous backups. It adds nothing to a snapshot
/// until the first command, and is never part of a backup file, so a restored cluster does not know the
/// original's archive. `publish` gets each new version and must be quick.
[[nodiscard]] std::unique_ptr<consensus::state_machine> with_backup_state(
    std::unique_ptr<consensus::state_machine> service, std::function<void(const backup_state&)> publish);

/// Encodes one of these commands, whose reply is the new state:
/// - `{"owner": ID}`, which counts only the first time
/// - `{"settings": SETTINGS}` or `{"off": true}`
/// - `{"progress": PROGRESS, "settings_version": VERSION}`
/// - `{"verified_ms": TIME, "of": OWNER}`
/// - `{"damaged_base": ID, "damage": TEXT, "of": OWNER}`
/// - `{"pause": BOOLEAN}`
[[nodiscard]] std::string backup_request(const nlohmann::json& command);

/// Returns the field "backups" of `status`.
[[nodiscard]] nlohmann::json describe_backups(const backup_state& state, std::int64_t now_ms,
                                              bool is_partitioned);

}  // namespace bulwark::backups
