// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <string>

#include "bulwark/cluster/unique_fd.hpp"

namespace bulwark::cluster {

/// Is a private folder for the large temporary files of a command, which the destructor removes, and so does
/// a signal such as SIGINT. Give it a fixed name, so that the next command removes what a killed one has
/// left.
class work_folder {
 public:
  /// Throws failure (unhealthy).
  explicit work_folder(const std::filesystem::path& path);
  ~work_folder();
  work_folder(const work_folder&) = delete;
  work_folder& operator=(const work_folder&) = delete;

  [[nodiscard]] std::string operator/(const char* name) const { return path_ + '/' + name; }

 private:
  std::string path_;
  unique_fd lock_;
};

}  // namespace bulwark::cluster
