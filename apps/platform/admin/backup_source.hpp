// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <string>

#include "admin/store_support.hpp"

namespace bulwark::cluster {

/// The backup that a user has named. A file of another product is converted once, so that all nodes start
/// with the same state.
class backup_source {
 public:
  /// `file` may be empty. Throws failure (unhealthy) if the conversion fails.
  backup_source(const store_support& store, std::string file);

  /// It is valid as long as this object exists.
  [[nodiscard]] const std::string& file() const { return file_; }

 private:
  struct folder_remover {
    void operator()(const std::string* folder) const;
  };

  std::string file_;
  std::unique_ptr<std::string, folder_remover> folder_;
};

}  // namespace bulwark::cluster
