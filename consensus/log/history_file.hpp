// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <string>

#include "bulwark/consensus/core/disk_history.hpp"

namespace bulwark::consensus {

/// The file `history` beside the segments of a log. It is not thread-safe.
class history_file {
 public:
  /// Throws log_failure if the file exists and cannot be read.
  explicit history_file(const std::filesystem::path& log_directory);

  /// A missing or damaged file gives an empty memory. Peers that know the disk then take it for outdated.
  [[nodiscard]] disk_memory memory() const;
  /// Returns false if the memory is not durable: the disk is full, or the directory was replaced.
  [[nodiscard]] bool store(const disk_memory& memory);

 private:
  [[nodiscard]] std::string read() const;

  std::filesystem::path path_;
  std::string stored_;
  std::string attempted_;  ///< A write that failed may have reached the file.
};

}  // namespace bulwark::consensus
