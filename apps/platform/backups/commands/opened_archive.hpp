// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "backups/archive/extraction.hpp"
#include "program_backups.hpp"

namespace bulwark::backups {

/// Gives a command one restore point of an archive. If an object is unusable, it throws a cluster::failure
/// that names the object and the newest time that can be restored.
class opened_archive {
 public:
  opened_archive(const program_data& program, const cluster::restore_request& request);

  [[nodiscard]] const restore_point& point() const { return point_; }

  /// Returns the object that has made a function fail, if one has.
  [[nodiscard]] const std::optional<bad_object>& fault() const { return fault_; }

  /// Writes the point as a backup file. A cluster that begins with it has higher fencing tokens than the
  /// original. `scratch` names a new folder.
  void extract(const std::string& scratch, const std::string& file);
  /// Replays only the root.
  void replay_root(const std::string& scratch, const std::function<void(consensus::group_replay&)>& use);
  /// Reads every point, and every object that one of them needs. Returns the number of points.
  std::size_t check_all();

 private:
  void explained(const std::function<void()>& action);
  [[nodiscard]] std::string advice_after_fault();
  [[nodiscard]] replay_options options_for(const std::string& scratch);

  const program_data& program_;
  const cluster::restore_request request_;
  std::optional<sealed_store> store_;
  std::optional<archive_reader> reader_;
  restore_point point_;
  std::optional<bad_object> fault_;
  consensus::state_machine* primary_ = nullptr;  ///< This belongs to the root while it is being replayed.
};

}  // namespace bulwark::backups
