// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "bulwark/testkit/cluster_options.hpp"
#include "simulation.hpp"

namespace bulwark::testkit::detail {

/// One end of a connection. Both ends share one allocation.
struct virtual_socket {
  /// Carries data, or announces the end of the stream if it is empty.
  struct segment {
    duration arrival;
    std::string bytes;
  };

  std::uint32_t node = 0;
  virtual_socket* peer = nullptr;
  std::deque<std::string> unsent{};  ///< These pieces wait for bandwidth. The first is being transmitted.
  std::deque<segment> in_flight{};
  std::string received{};
  std::function<void()> on_readable{};
  duration last_departure{};
  std::uint64_t power_cuts = 0;
  bool is_at_end = false;  ///< Nothing more will be received.
  bool is_closed = false;
  bool has_sent_end = false;
};

using socket_ptr = std::shared_ptr<virtual_socket>;

/// Behaves like TCP: a connection delivers its bytes in order, and retransmits what a fault has held back.
/// The connections of a machine share its bandwidth, and their send buffers have no limit.
class virtual_network {
 public:
  /// Receives the socket, or null and the reason for the failure.
  using dial_callback = std::function<void(socket_ptr, std::string)>;

  virtual_network(simulation& world, std::uint64_t bytes_per_second)
      : world_{world}, bytes_per_second_{bytes_per_second} {}

  void listen(std::uint32_t node, std::function<void(socket_ptr)> on_accept);
  void dial(std::uint32_t from, std::uint32_t to, duration timeout, const dial_callback& on_result);
  void send(const socket_ptr& socket, std::string bytes);
  void close(const socket_ptr& socket);

  /// Closes the sockets of a process that has ended.
  void close_all(std::uint32_t node);
  /// Silences the machine until it listens again.
  void cut_power(std::uint32_t node);

  /// Blocks are counted, so that overlapping partitions end independently.
  void block(std::uint32_t from, std::uint32_t to) { blocked_.emplace(from, to); }
  void unblock(std::uint32_t from, std::uint32_t to) { blocked_.extract({from, to}); }
  void set_quality(std::uint32_t node, const network_quality& quality) { hosts_[node].quality = quality; }
  /// Limits the bandwidth in one direction. A limit of 0 removes the previous one.
  void limit(std::uint32_t from, std::uint32_t to, std::uint64_t bytes_per_second);
  void heal();

  [[nodiscard]] std::uint64_t bytes_sent() const { return bytes_sent_; }

 private:
  using route = std::pair<std::uint32_t, std::uint32_t>;

  struct host {
    bool has_power = true;
    std::uint64_t ended_processes = 0;
    network_quality quality;
    duration busy_until{};  ///< The machine's interface transmits earlier pieces until then.
    std::function<void(socket_ptr)> on_accept;
    std::vector<std::weak_ptr<virtual_socket>> sockets;
  };

  [[nodiscard]] bool can_reach(std::uint32_t from, std::uint32_t to);
  [[nodiscard]] duration draw_latency(std::uint32_t from, std::uint32_t to);
  [[nodiscard]] socket_ptr connect(std::uint32_t from, std::uint32_t to);
  void enqueue(const socket_ptr& socket, std::string piece);
  /// Transmits the waiting pieces one after the other.
  void transmit(const socket_ptr& socket);
  /// Reserves the bandwidth for a piece, and returns when its last byte leaves.
  [[nodiscard]] duration reserve(const virtual_socket& socket, std::size_t bytes);
  void launch_first_piece(const socket_ptr& socket, duration departure);
  void send_end(const socket_ptr& socket);
  void schedule_delivery(const socket_ptr& socket, duration time);
  void deliver(const socket_ptr& socket);

  simulation& world_;
  const std::uint64_t bytes_per_second_;
  std::uint64_t bytes_sent_ = 0;
  std::map<route, std::uint64_t> limits_;
  std::map<std::uint32_t, host> hosts_;
  std::multiset<route> blocked_;
  std::map<route, random_stream> latencies_;
};

}  // namespace bulwark::testkit::detail
