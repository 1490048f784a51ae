// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace CLI {  // NOLINT(readability-identifier-naming): the library has chosen this name.
class App;
}

namespace bulwark::cluster {

/// Says where an archive is, and where the secrets for it are. It never contains a secret itself.
struct archive_access {
  std::string location{};                ///< This is a directory, or s3://BUCKET/PREFIX.
  std::vector<std::string> key_files{};  ///< The first key encrypts new objects.
  std::string endpoint{}, region{}, credentials_file{}, ca_file{};
  std::string profile{};  ///< This is the section of `credentials_file`.

  [[nodiscard]] bool is_s3() const { return location.starts_with("s3://"); }
  /// Makes the paths absolute, and takes a missing endpoint or region from this process's environment.
  [[nodiscard]] archive_access resolved() const;
};

/// Has the options of a restore. `archive.location` may also name a backup file.
struct restore_request {
  archive_access archive{};
  std::optional<std::int64_t> time_ms{};  ///< Without it, the newest restore point is taken.
  bool pauses_work = false;

  [[nodiscard]] bool is_from_archive() const;
  /// Returns a path among the temporary files that belongs to this user and location.
  [[nodiscard]] std::filesystem::path default_work_folder() const;
};

inline constexpr const char* restore_option_group = "Options for backups";

/// Adds --key-file and the options for S3. An application's own option of the same name takes precedence.
void add_archive_options(CLI::App& command, archive_access& archive);
/// Also adds --to-time.
void add_point_options(CLI::App& command, restore_request& request);
/// Also adds --paused.
void add_restore_options(CLI::App& command, restore_request& request);

/// Formats a time in UTC as RFC 3339 does.
[[nodiscard]] std::string time_text(std::int64_t unix_time_ms);

}  // namespace bulwark::cluster
