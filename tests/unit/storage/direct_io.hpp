// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <unistd.h>

#include <filesystem>
#include <string>

#include "bulwark/consensus/file_layer.hpp"

namespace bulwark::test {

/// Returns whether a log in this folder can use direct I/O. Only then does it reuse segments without zeroing.
inline bool has_direct_io(const std::filesystem::path& folder) {
  const auto path = folder / ("bulwark-probe-" + std::to_string(::getpid()));
  const auto probe = consensus::system_files().overwrite(path, 4096);
  std::filesystem::remove(path);
  consensus::write_all_at(*probe, "x", 0);
  return probe->tears_between_sectors();
}

}  // namespace bulwark::test
