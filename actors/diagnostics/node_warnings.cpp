// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/node_warnings.hpp"

#include <utility>

#include "bulwark/actors/simulated_process.hpp"

namespace bulwark {

bool node_warnings::warn(node_warning warning) {
  const std::lock_guard guard{mutex_};
  auto& known = warnings_[warning.about];
  if (known == warning) return false;
  known = std::move(warning);
  return true;
}

bool node_warnings::clear(const std::string& about) {
  const std::lock_guard guard{mutex_};
  return warnings_.erase(about) > 0;
}

std::vector<node_warning> node_warnings::all() const {
  const std::lock_guard guard{mutex_};
  std::vector<node_warning> list;
  list.reserve(warnings_.size());
  for (const auto& [about, warning] : warnings_) list.push_back(warning);
  return list;
}

node_warnings& process_warnings() { return process_local<node_warnings>(); }

}  // namespace bulwark
