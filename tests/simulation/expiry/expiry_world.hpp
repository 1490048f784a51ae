// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "simulated_cluster.hpp"
#include "watched_store.hpp"

namespace bulwark::test {

/// Clients write expiring keys, take locks and read, while clocks jump, leaders change and nodes crash. Busy
/// seconds alternate with idle minutes. The replicas and the store's state machine are real. The world sends
/// ticks, and retries reads through the log, as a node's frontend does.
class expiry_world {
 public:
  expiry_world(std::uint64_t seed, bool trace, clock_rule rule = clock_rule::sound);

  /// Returns the first violation, or an empty string if all guarantees held and all keys were finally erased.
  [[nodiscard]] std::string run();

  /// Returns how often each event occurred.
  [[nodiscard]] const std::map<std::string, std::uint64_t>& seen() { return watch_.checker.seen(); }

 private:
  static constexpr std::size_t nodes_max = 8;

  struct node {
    duration wall_error{};
    const watched_store* store = nullptr;  ///< The store of the node's latest incarnation.
    bool is_ticking = false;
  };
  /// The clients' view of a key that is written once.
  struct known_key {
    std::size_t write = 0;
    instant acknowledged = instant::max();
    instant seen_gone = instant::max();
  };

  std::unique_ptr<consensus::state_machine> make_store(std::size_t index,
                                                       std::unique_ptr<consensus::state_machine> registers);
  void send_due_ticks();

  void run_load(duration how_long);
  void write_key();
  void take_lock();
  void read_key();
  /// The response must reflect everything that any client has observed before `from`.
  void read(std::size_t index, consensus::request_kind kind, std::size_t key, duration staleness_max,
            instant from);
  /// Calls `on_success` if the key was set.
  void set(const std::string& key, std::function<void(std::size_t write)> on_success);

  void disturb();
  void jump_wall(std::size_t index);
  void crash(std::size_t index, duration how_long);
  void cut_off(std::size_t index, duration how_long);
  void lose_leader();
  void pass_the_lead_around();
  void stop_most_or_all();
  void calm_down();

  std::size_t any_node() { return random_.below(voters_); }
  duration one_of(std::initializer_list<duration> upper_bounds) {
    return group_.draw(upper_bounds.begin()[random_.below(upper_bounds.size())]);
  }
  void count(const std::string& event) { ++watch_.checker.seen()[event]; }

  random_stream random_;
  std::array<node, nodes_max> nodes_{};
  std::uint64_t incarnations_ = 0;
  simulated_cluster group_;
  store_watch watch_;
  std::size_t voters_;
  bool walls_jump_;
  std::vector<known_key> keys_;
  std::array<std::optional<std::size_t>, 2> holders_{};  ///< For each lock, the write that took it last.
};

}  // namespace bulwark::test
