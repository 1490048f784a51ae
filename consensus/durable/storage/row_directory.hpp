// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>

#include "bulwark/consensus/file_layer.hpp"
#include "row_engine.hpp"

namespace bulwark::consensus::rows {

/// Says where the rows of one replica are.
struct replica_place {
  std::string group;  ///< This names the group in metrics.
  std::filesystem::path path;
  std::string owner;  ///< See row_location.
};

/// The rows are inside the log's directory, so that both are lost, copied and set aside together.
[[nodiscard]] inline replica_place root_place(const std::filesystem::path& log, const std::string& cluster) {
  return {"root", log / "rows", cluster};
}

/// Returns what row_directory::mark_damaged() has noted in this directory. Throws log_failure.
[[nodiscard]] std::optional<std::string> noted_damage(file_layer& files, const std::filesystem::path& path);

struct row_location {
  std::shared_ptr<row_engine> engine;
  file_layer* files = nullptr;
  std::filesystem::path path;
  /// This names the cluster and the group. The rows of another log are refused as `foreign`.
  std::string owner;
};

/// The directory of one replica's rows. It exists only once there are rows, and then has these entries:
///
///     a, b      Two places for a database: the current one, and a spare that is received from a peer.
///     current   The name of the current one, followed by the owner.
///     damaged   The description of a corruption that has been found.
///
/// Threads: The spare may be created while another thread uses the current database.
/// Errors:  It throws log_failure.
class row_directory {
 public:
  /// Throws `locked` while an earlier incarnation of the replica still uses the directory.
  explicit row_directory(const row_location& location);

  /// Returns null if there is no database yet.
  [[nodiscard]] std::shared_ptr<row_database> open();
  [[nodiscard]] std::shared_ptr<row_database> create_first();
  /// Makes a clone of `source` the first database, once `prepare` has returned. Does nothing if there is one.
  void clone_first(const row_database& source, const std::function<void(row_database&)>& prepare);
  /// Returns a temporary database.
  [[nodiscard]] std::shared_ptr<row_database> create_spare();
  /// If this throws, either database may be the current one, so the directory must be opened again.
  void make_current(row_database& spare);
  void remove_spare();

  /// Makes open() fail until make_current(), if the disk takes the note. Otherwise a restart would hide the
  /// damage until the next read of that block.
  void mark_damaged(const std::string& description);
  /// Deletes all files of a replica that no longer exists.
  void remove_files();

 private:
  [[nodiscard]] std::string_view spare_name() const { return is_b_current_ ? "a" : "b"; }
  void create_directory();
  [[nodiscard]] std::shared_ptr<row_database> create(std::string_view name);
  /// Returns false if no database is the current one.
  [[nodiscard]] bool read_current();
  void write_current(std::string_view name);

  row_engine& engine_;
  file_layer& files_;
  const std::filesystem::path path_;
  const std::string owner_;
  const std::shared_ptr<const void> claim_;
  std::atomic<bool> is_b_current_ = false, is_marked_ = false;
};

}  // namespace bulwark::consensus::rows
