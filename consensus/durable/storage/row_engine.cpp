// SPDX-License-Identifier: BSD-3-Clause
#include "row_engine.hpp"

namespace bulwark::consensus::rows {

std::shared_ptr<const void> row_engine::claim(const std::filesystem::path& path) {
  if (const std::lock_guard guard{mutex_}; !claimed_.insert(path).second)
    throw log_failure{log_error::locked, path.string() + " is still in use"};
  const auto release = [self = shared_from_this(), path](const void*) {
    const std::lock_guard guard{self->mutex_};
    self->claimed_.erase(path);
  };
  return {static_cast<const void*>(this), release};
}

}  // namespace bulwark::consensus::rows
