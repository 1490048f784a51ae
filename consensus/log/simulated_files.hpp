// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>

#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/file_layer.hpp"

namespace bulwark::consensus {

/// The disk of a node in a test cluster.
class simulated_files : public file_layer {
 public:
  [[nodiscard]] virtual bool exists(const std::filesystem::path& path) const = 0;
};

/// A simulated process sets its instance of this, and system_files() then returns that disk.
struct mounted_disk {
  simulated_files* files = nullptr;
};

/// Returns null if the process uses the real file system.
[[nodiscard]] inline simulated_files* simulated_disk_of_process() {
  return process_local<mounted_disk>().files;
}

/// Returns whether system_files() has this file or directory.
[[nodiscard]] inline bool path_exists(const std::filesystem::path& path) {
  if (const auto* disk = simulated_disk_of_process()) return disk->exists(path);
  return std::filesystem::exists(path);
}

}  // namespace bulwark::consensus
