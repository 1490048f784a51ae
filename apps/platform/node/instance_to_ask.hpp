// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/supervision/core/registry.hpp"

namespace bulwark::node {

/// The name under which a service is asked: its own, or else that of an instance; empty if there is none.
///
/// The instance of this node goes first. But a node that starts reads its log, and sees there the names of
/// its earlier lives: nobody serves those now, and nobody may for long, so they go last.
[[nodiscard]] inline std::string instance_to_ask(const registry& known, const std::string& service,
                                                 const node_life& self) {
  if (known.whereis(service)) return service;
  const auto rank = [&self](const node_life& owner) {
    return owner == self ? 0 : owner.node != self.node ? 1 : 2;
  };
  const auto& names = known.all();
  const auto prefix = service + '/';
  auto chosen = names.end();
  for (auto one = names.lower_bound(prefix); one != names.end() && one->first.starts_with(prefix); ++one)
    if (chosen == names.end() || rank(one->second.owner) < rank(chosen->second.owner)) chosen = one;
  return chosen == names.end() ? std::string{} : chosen->first;
}

}  // namespace bulwark::node
