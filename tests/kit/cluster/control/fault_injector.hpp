// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cluster_state.hpp"

namespace bulwark::testkit::detail {

/// Applies single faults and notes them in the timeline. None of the functions lets the cluster run.
class fault_injector {
 public:
  using node_list = std::vector<std::uint32_t>;

  explicit fault_injector(cluster_state& cluster) : cluster_{cluster} {}

  void kill(std::uint32_t node) const;
  void drain(std::uint32_t node) const;
  void pause(std::uint32_t node) const;
  void resume(std::uint32_t node) const;
  void crash(std::uint32_t node, const std::string& path, const std::string& reason) const;
  void power_cut(std::uint32_t node) const;
  void lose_disk(std::uint32_t node) const;
  void skew_clock(std::uint32_t node, duration offset) const;
  void set_network(const node_list& nodes, const network_quality& quality) const;
  /// An empty list stands for all nodes outside the other list. Returns a function that ends the partition.
  std::function<void()> partition(node_list senders, node_list receivers, bool is_one_way) const;
  std::function<void()> break_link(std::uint32_t node, std::uint32_t peer) const;

  // Each of these returns a function that ends the fault.
  std::function<void()> slow_link(std::uint32_t node, std::uint32_t peer,
                                  std::uint64_t bytes_per_second) const;
  std::function<void()> slow_disk(std::uint32_t node, duration sync_time) const;
  std::function<void()> hang_disk(std::uint32_t node) const;
  std::function<void()> slow_node(std::uint32_t node, duration message_time) const;
  std::function<void()> flap(std::uint32_t node, duration down_time, duration up_time) const;

  /// Ends all faults of the network, and those that make disks and nodes slow.
  void heal() const;

 private:
  void note_fault(const std::string& text) const;
  void require_link(std::uint32_t node, std::uint32_t peer) const;
  [[nodiscard]] std::function<void()> set_sync_time(std::uint32_t node, duration sync_time) const;
  void freeze_once(std::uint32_t node, duration down_time, duration up_time) const;
  void stop_flapping(std::uint32_t node) const;
  void switch_off(std::uint32_t node) const;
  [[nodiscard]] node_list all_except(const node_list& excluded) const;
  [[nodiscard]] std::string names_of(const node_list& nodes) const;

  cluster_state& cluster_;
};

}  // namespace bulwark::testkit::detail
