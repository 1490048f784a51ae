// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/service_actor.hpp"
#include "partitions/local_replicas.hpp"
#include "split_driver.hpp"

namespace bulwark::consensus::splits {

/// Runs a node's part in splits within its partition manager, and reports what they wait for.
///
/// Bounds: One step is in flight for each group, and one clone for each new partition.
class node_splits {
 public:
  node_splits(service_actor& manager, partitions::context_ptr context,
              std::shared_ptr<partitions::local_replicas> replicas)
      : manager_{manager}, context_{std::move(context)}, replicas_{std::move(replicas)} {}

  /// Takes the next steps in the groups that this node leads.
  void update();
  /// Carries out node_step::seed, unless an attempt has just failed.
  void seed(std::uint32_t child, const std::vector<placement::assignment>& founders);
  [[nodiscard]] bool is_seeding(std::uint32_t child) const {
    return seedings_.contains(child) && seedings_.at(child).is_running;
  }

 private:
  struct led_group {
    split_driver driver;
    bool is_running = false;
  };
  struct seeding {
    bool is_running = false;
    duration backoff{};
    instant not_before{};
    std::string failure{};
  };

  void drive(led_group& group);
  void report() const;

  service_actor& manager_;
  const partitions::context_ptr context_;
  const std::shared_ptr<partitions::local_replicas> replicas_;
  std::map<std::uint32_t, led_group> led_;
  std::map<std::uint32_t, seeding> seedings_;
  bool is_active_ = false;
};

}  // namespace bulwark::consensus::splits
