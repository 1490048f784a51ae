// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/node_warnings.hpp"

#include <utility>

namespace bulwark {

bool node_warnings::warn(node_warning what) {
  const std::lock_guard guard{mutex_};
  auto& known = warnings_[what.about];
  if (known == what) return false;
  known = std::move(what);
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
  for (const auto& [about, one] : warnings_) list.push_back(one);
  return list;
}

node_warnings& process_warnings() {
  static auto& of_process = *new node_warnings;  // threads may still warn while the process ends
  return of_process;
}

}  // namespace bulwark
