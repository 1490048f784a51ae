// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/supervision/core/registry.hpp"

namespace bulwark::node {

/// Returns the registered name to which a request for the service goes: the service's own name, or else the
/// name of one of its instances. The result is empty if there is neither.
///
/// The instance on this node is preferred. However, a node that replays its log also sees the names of its
/// previous incarnations. These may stay unserved for a long time, so they come last.
[[nodiscard]] inline std::string instance_to_ask(const registry& known, const std::string& service,
                                                 const node_life& self) {
  if (known.whereis(service)) return service;
  const auto rank = [&self](const node_life& owner) {
    if (owner == self) return 0;
    return owner.node != self.node ? 1 : 2;
  };
  const auto& names = known.all();
  const auto prefix = service + '/';
  auto chosen = names.end();
  for (auto entry = names.lower_bound(prefix); entry != names.end() && entry->first.starts_with(prefix);
       ++entry)
    if (chosen == names.end() || rank(entry->second.owner) < rank(chosen->second.owner)) chosen = entry;
  return chosen == names.end() ? std::string{} : chosen->first;
}

}  // namespace bulwark::node
