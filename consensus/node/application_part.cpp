// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/application_part.hpp"

#include <algorithm>
#include <iterator>

namespace bulwark {

std::vector<child> children_of(const std::vector<application_part>& parts, const services& names,
                               const std::function<std::vector<child>(const services&)>& own_children) {
  std::vector<child> children;
  const auto add = [&](const auto& factory) {
    if (factory) std::ranges::move(factory(names), std::back_inserter(children));
  };
  for (const auto& part : parts)
    if (part.prepare) part.prepare(names);
  for (const auto& part : parts)
    if (!part.is_front) add(part.children);
  add(own_children);
  for (const auto& part : parts)
    if (part.is_front) add(part.children);
  return children;
}

}  // namespace bulwark
