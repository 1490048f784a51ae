// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>
#include <set>

#include "fault_injector.hpp"

namespace bulwark::testkit::detail {

/// Injects faults while it exists: shortly after the start of some calls, and at random times. Each
/// opportunity has an ID, and the seed and that ID alone determine its fault. A replay can thus leave out any
/// of them.
class random_faults {
 public:
  random_faults(cluster_state& cluster, fault_options options);
  ~random_faults();
  random_faults(const random_faults&) = delete;
  random_faults& operator=(const random_faults&) = delete;

 private:
  using repair = std::function<void()>;

  void after(duration delay, std::function<void()> action);
  void on_call();
  void schedule_tick();
  void inject(std::uint32_t id);
  /// Returns null if the fault is not possible now.
  repair apply(fault_kind kind, std::uint32_t node, random_stream& random);
  repair damage_link(fault_kind kind, std::uint32_t node, random_stream& random);
  repair crash_actor(std::uint32_t node, random_stream& random);
  repair cut_power(std::uint32_t node, random_stream& random);

  cluster_state& cluster_;
  const fault_injector injector_{cluster_};
  fault_options options_;
  std::uint64_t calls_per_fault_;
  std::size_t injected_ = 0;
  std::set<std::uint32_t> affected_nodes_;
  bool has_lost_disk_ = false;
  const std::shared_ptr<const bool> lifetime_ = std::make_shared<bool>();
};

}  // namespace bulwark::testkit::detail
