// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <optional>
#include <string>

#include "admin/restore_request.hpp"
#include "admin/store_support.hpp"
#include "os/work_folder.hpp"

namespace bulwark::cluster {

/// The backup that a user has named. An archive or a file of another product is converted once, so that all
/// nodes start with the same state.
class backup_source {
 public:
  /// `location` may be empty, and `options` null. A conversion uses a new folder in `work_parent`, or among
  /// the temporary files. Throws failure if it fails. @pre The process has no other thread.
  backup_source(const store_support& store, std::string location, const restore_request* options,
                const std::filesystem::path& work_parent = {});

  /// It is valid as long as this object exists.
  [[nodiscard]] const std::string& file() const { return file_; }

 private:
  void import_foreign_file(const store_support& store);
  void add_pause();
  /// Creates the folder at the first call.
  [[nodiscard]] std::string work_file(const char* name);

  std::string file_;
  std::filesystem::path folder_path_;
  std::optional<work_folder> folder_;
};

}  // namespace bulwark::cluster
