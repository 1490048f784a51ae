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

/// Clients write keys that end, take locks and read, while clocks jump, leaders change and nodes crash. Busy
/// seconds and idle minutes take turns. The replicas and the machine of the store are the real ones; ticks,
/// and reads that go on by the log, are sent as the front of a node does.
class expiry_world {
 public:
  expiry_world(std::uint64_t seed, bool trace, clock_rule rule = clock_rule::sound);

  /// Empty if no promise was broken, and all keys are erased in the end.
  [[nodiscard]] std::string run();

  /// How often each thing happened.
  [[nodiscard]] const std::map<std::string, std::uint64_t>& seen() { return watch_.checker.seen(); }

 private:
  static constexpr std::size_t nodes_max = 8;

  struct node {
    duration wall_error{};
    const watched_store* store = nullptr;  ///< of its latest life
    bool is_ticking = false;
  };
  /// One that is written once, as its clients know it.
  struct known_key {
    std::size_t write = 0;
    instant acknowledged = instant::max();
    instant seen_gone = instant::max();
  };

  std::unique_ptr<consensus::state_machine> make_store(std::size_t which,
                                                       std::unique_ptr<consensus::state_machine> registers);
  void look_for_ticks();

  void be_busy(duration how_long);
  void write_key();
  void take_lock();
  void read_key();
  /// `from`: the answer has to include what anybody was told before.
  void read(std::size_t which, consensus::request_kind kind, std::size_t key, duration at_most, instant from);
  /// `then` is called if it was done.
  void set(const std::string& key, std::function<void(std::size_t write)> then);

  void disturb();
  void jump_wall(std::size_t which);
  void crash(std::size_t which, duration how_long);
  void cut_off(std::size_t which, duration how_long);
  void lose_leader();
  void pass_the_lead_around();
  void stop_most_or_all();
  void calm_down();

  std::size_t any_node() { return dice_.below(voters_); }
  duration one_of(std::initializer_list<duration> most) {
    return group_.draw(most.begin()[dice_.below(most.size())]);
  }
  void count(const std::string& what) { ++watch_.checker.seen()[what]; }

  random_stream dice_;
  std::array<node, nodes_max> nodes_{};
  std::uint64_t lives_ = 0;
  simulated_cluster group_;
  store_watch watch_;
  std::size_t voters_;
  bool walls_jump_;
  std::vector<known_key> keys_;
  std::array<std::optional<std::size_t>, 2> holders_{};  ///< of each lock: the write that took it last
};

}  // namespace bulwark::test
