// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <map>
#include <mutex>
#include <string>
#include <utility>

#include "bulwark/actors/stable_ref.hpp"

namespace bulwark {

/// Stable references by names that only this node knows. Thread-safe.
class local_refs {
 public:
  [[nodiscard]] caf::actor find_or_make(caf::actor_system& system, const std::string& name) {
    const std::lock_guard guard{mutex_};
    auto& one = all_[name];
    if (!one) one = make_stable_ref(system, {.name = name});
    return one;
  }

  /// Null if there is none.
  [[nodiscard]] caf::actor find(const std::string& name) const {
    const std::lock_guard guard{mutex_};
    const auto found = all_.find(name);
    return found == all_.end() ? caf::actor{} : found->second;
  }

  void clear() {
    std::map<std::string, caf::actor> gone;  // they end outside of the lock
    const std::lock_guard guard{mutex_};
    gone.swap(all_);
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, caf::actor> all_;
};

}  // namespace bulwark
