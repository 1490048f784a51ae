// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "bulwark/supervision/core/registry_controller.hpp"
#include "enrollment/local_registry.hpp"
#include "simulated_cluster.hpp"

namespace bulwark::test {

/// Machines join a simulated group, move and leave, under load; the node concerned or the leader is killed
/// right behind any step of that. The replicas, the register in their log, each node's own copy of it and the
/// keeper are the real ones. Who is up is what the leader has a link to, told late at times: membership has a
/// simulation of its own.
class growing_world {
 public:
  growing_world(std::uint64_t seed, bool trace);

  /// Empty if no promise was broken, and each node is in or out in the end.
  [[nodiscard]] std::string run();

  /// How often each thing happened, like "release: the leader is killed".
  [[nodiscard]] const std::map<std::string, std::uint64_t>& seen() const { return seen_; }

 private:
  struct machine {
    std::string key;
    std::string address;
    std::string zone;
    std::optional<cluster::node_file> saved{};    ///< none: it has not heard of a number
    std::shared_ptr<node::local_registry> own{};  ///< while its node runs
    enrolment::registry_controller keeper{std::chrono::seconds{1}};
    std::map<std::uint32_t, enrolment::registry_controller::health> heard_of{};
    instant heard_at{};
    instant busy_until{};  ///< with a step, or with asking to join
    instant greets_at{};
    instant cut_off_until{};
    std::uint64_t life = 0;
    bool is_gone = false;  ///< for good

    [[nodiscard]] std::uint32_t number() const { return saved ? saved->id : 0; }
    [[nodiscard]] std::size_t which() const { return saved->id - 1; }
  };
  using verdict_taker = std::function<void(const enrolment::verdict&)>;

  // What a machine does by itself: growing_machines.cpp.
  void start(machine& one);
  void kill(machine& one);
  void take_turn(machine& one);
  void ask_to_join(machine& one);
  void speak(machine& one);
  void lead(machine& one);
  void take(machine& leader, const enrolment::controller_step& step);
  void greet_the_missed(machine& one);
  void greet(machine& one, machine& other);
  void follow_links();
  /// As local_registry::tell(); `then` is not called if the group does not answer.
  void tell(machine& at, nlohmann::json what, verdict_taker then = {});
  [[nodiscard]] bool reaches(const machine& one, const machine& other) const;
  [[nodiscard]] bool is_linked(const machine& one, const machine& other) const;
  [[nodiscard]] machine* numbered(std::uint32_t node);
  [[nodiscard]] machine* running_at(const std::string& address);

  // What people and faults do: growing_world.cpp.
  std::unique_ptr<consensus::state_machine> with_registry(std::size_t which,
                                                          std::unique_ptr<consensus::state_machine> service);
  void found();
  void turn();
  void operate();
  void disturb();
  void move(machine& one);
  /// One of these steps is under way for that machine, which may be null.
  void passes(const std::string& step, machine* concerned);
  [[nodiscard]] std::string unfinished();
  void prove_that_it_serves();
  [[nodiscard]] machine* any_running();
  bool sometimes(std::uint64_t one_in) { return !is_calm_ && dice_.below(one_in) == 0; }
  std::string new_address() { return "m" + std::to_string(++addresses_) + ":7000"; }

  const node::node_options options_{};
  random_stream dice_;
  simulated_cluster group_;
  std::deque<machine> machines_;
  enrolment::node_registry log_;  ///< the latest that any replica has applied
  std::map<std::string, std::uint64_t> seen_;
  std::uint64_t addresses_ = 0;
  std::uint64_t told_ = 0;
  bool is_calm_ = false;
};

}  // namespace bulwark::test
