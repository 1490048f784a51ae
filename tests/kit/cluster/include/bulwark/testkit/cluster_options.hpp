// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string>
#include <vector>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::testkit {

/// Reports misuse of a test cluster, or an operation that failed. GoogleTest prints it as a failure.
struct test_cluster_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Describes the network between the nodes.
struct network_quality {
  /// Each packet takes between half and one and a half times this long.
  duration delay = std::chrono::microseconds{200};
  /// The share of packets that are lost, from 0 to 0.9. As with TCP, a lost packet is sent again after 200 ms
  /// and holds up the packets behind it.
  double loss = 0;
};

/// Describes how fast each machine is. Work that exceeds a capacity waits in a queue.
struct machine_capacity {
  /// The machine sends this much to all its peers together. The default is 1 Gbit/s.
  std::uint64_t network_bytes_per_second = 125'000'000;
  std::uint64_t disk_bytes_per_second = 500'000'000;
  duration sync_time = std::chrono::microseconds{500};  ///< The mean time that a sync takes.
  /// The processor time that one message takes. With the default of zero, the processor is never the limit.
  duration message_time{};
};

/// Counts what all nodes have sent and written since the cluster was created.
struct cluster_traffic {
  std::uint64_t bytes_sent = 0;
  std::uint64_t bytes_logged = 0;  ///< Snapshots do not count.
};

struct test_cluster_options {
  /// Determines all scheduling, latencies and random numbers. explore() overrides it.
  std::uint64_t seed = 1;
  /// The namespace that contains the types of this release. See test_cluster::upgrade().
  std::string release{};
  /// The time of day at which the cluster starts. The default is 2030-01-01 00:00 UTC.
  std::chrono::system_clock::time_point start_time{std::chrono::seconds{1'893'456'000}};
  /// A call fails if it takes more virtual time than this.
  duration call_timeout = std::chrono::seconds{60};
  /// The test fails if a handler takes more real time than this.
  duration blocking_timeout = std::chrono::seconds{10};
  /// The test fails if actors handle more messages than this while no virtual time passes.
  std::uint64_t turns_per_instant_max = 2'000'000;
  /// A node takes a snapshot after this many bytes of log. It is small, so that tests cover snapshots.
  std::size_t snapshot_bytes = 32u << 10;
  /// If this is above 0, the cluster starts with this many partitions, as with `up --partitions`.
  std::uint32_t partitions = 0;
  /// The cluster starts with the data of this result of test_node::backup(), unless it is empty.
  std::string backup{};
  machine_capacity capacity{};
  /// The cluster starts as if bulwark had been upgraded, but test_cluster::finalize_upgrade() were still due.
  bool starts_unfinalized = false;
  /// The nodes move the keys to their simulated disks, as with `up --keys-on-disk`.
  bool moves_keys_to_disk = false;
};

enum class fault_kind : std::uint8_t {
  kill,
  drain,
  pause,
  crash_actor,
  partition,
  one_way_partition,
  bad_network,
  power_cut,
  lost_disk,
  clock_skew,
  slow_link,
  broken_link,
  slow_disk,
  hung_disk,
  slow_node,
  flapping_node,
};

/// Selects the faults of test_cluster::under_faults().
struct fault_options {
  std::vector<fault_kind> kinds{};  ///< If this is empty, all kinds occur.
  std::size_t count_max = 10;
  std::size_t concurrent_max = 2;
  /// The longest duration of one fault. The default exceeds the leases of keys, jobs and singletons.
  duration length_max = std::chrono::seconds{6};
};

}  // namespace bulwark::testkit
