// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>

#include "bulwark/actors/stable_ref.hpp"

namespace bulwark {

/// Maps node-local names to stable references and attachments. This class is thread-safe.
class local_refs {
 public:
  [[nodiscard]] caf::actor find_or_make(caf::actor_system& system, const std::string& name) {
    const std::lock_guard guard{mutex_};
    auto& ref = refs_[name];
    if (!ref) ref = make_stable_ref(system, {.name = name});
    return ref;
  }

  /// Returns null if the name is unknown.
  [[nodiscard]] caf::actor find(const std::string& name) const {
    const std::lock_guard guard{mutex_};
    const auto found = refs_.find(name);
    return found == refs_.end() ? caf::actor{} : found->second;
  }

  [[nodiscard]] std::shared_ptr<void> find_or_attach(const std::string& name, std::shared_ptr<void> initial) {
    const std::lock_guard guard{mutex_};
    auto& attached = attachments_[name];
    if (!attached) attached = std::move(initial);
    return attached;
  }

  /// Returns whether the name had a reference when clear() was called.
  [[nodiscard]] bool was_cleared(const std::string& name) const {
    const std::lock_guard guard{mutex_};
    return cleared_.contains(name);
  }

  void clear() {
    std::map<std::string, caf::actor> removed;  // The references are destroyed outside the lock.
    const std::lock_guard guard{mutex_};
    for (const auto& [name, ref] : refs_) cleared_.insert(name);
    removed.swap(refs_);
  }

 private:
  mutable std::mutex mutex_;
  std::map<std::string, caf::actor> refs_;
  std::set<std::string> cleared_;
  std::map<std::string, std::shared_ptr<void>> attachments_;
};

}  // namespace bulwark
