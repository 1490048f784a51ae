// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/application_part.hpp"

#include <algorithm>
#include <iterator>

namespace bulwark {

std::vector<child> children_of(const std::vector<application_part>& parts, const services& names,
                               const std::function<std::vector<child>(const services&)>& own) {
  std::vector<child> all;
  const auto add = [&](const auto& make) {
    if (make) std::ranges::move(make(names), std::back_inserter(all));
  };
  for (const auto& one : parts)
    if (one.prepare) one.prepare(names);
  for (const auto& one : parts)
    if (!one.is_front) add(one.children);
  add(own);
  for (const auto& one : parts)
    if (one.is_front) add(one.children);
  return all;
}

}  // namespace bulwark
