// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <map>
#include <utility>

#include "bottleneck.hpp"

namespace bulwark::test {

/// The normal speeds of a simulated world.
struct world_capacity {
  bottleneck::speed link{125'000'000};  ///< This applies to each direction of each link.
  bottleneck::speed disk{500'000'000};
  bottleneck::speed processor{};
};

/// Owns the links, disks and processors of a simulated group, which it creates when they are first used.
class capacities {
 public:
  capacities(bottleneck::scheduler after, const world_capacity& normal)
      : after_{std::move(after)}, normal_{normal} {}

  bottleneck& link(std::size_t from, std::size_t to) {
    return links_.try_emplace({from, to}, after_, normal_.link).first->second;
  }
  bottleneck& disk(std::size_t node) { return disks_.try_emplace(node, after_, normal_.disk).first->second; }
  bottleneck& processor(std::size_t node) {
    return processors_.try_emplace(node, after_, normal_.processor).first->second;
  }

  [[nodiscard]] const world_capacity& normal() const { return normal_; }

  void restore_normal_speeds() {
    for (auto& [route, slowed] : links_) slowed.set_speed(normal_.link);
    for (auto& [node, slowed] : disks_) slowed.set_speed(normal_.disk);
    for (auto& [node, slowed] : processors_) slowed.set_speed(normal_.processor);
  }

 private:
  const bottleneck::scheduler after_;
  const world_capacity normal_;
  std::map<std::pair<std::size_t, std::size_t>, bottleneck> links_;
  std::map<std::size_t, bottleneck> disks_, processors_;
};

}  // namespace bulwark::test
