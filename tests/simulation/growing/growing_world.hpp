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

/// Machines join a simulated group, move and leave, under load. The affected node or the leader may be killed
/// right after any step. The replicas, the node registry in their log, each node's local copy of it and the
/// registry controller are real. A node counts as up if the leader has a link to it, which the leader
/// sometimes learns late. Membership has a simulation of its own.
class growing_world {
 public:
  growing_world(std::uint64_t seed, bool trace);

  /// Returns the first violation, or an empty string if all guarantees held and each node ended up joined or
  /// removed.
  [[nodiscard]] std::string run();

  /// Returns how often each event occurred, such as "release: the leader is killed".
  [[nodiscard]] const std::map<std::string, std::uint64_t>& seen() const { return seen_; }

 private:
  struct machine {
    std::string key;
    std::string address;
    std::string zone;
    std::optional<cluster::node_file> saved{};         ///< Empty until the machine has a node number.
    std::shared_ptr<node::local_registry> registry{};  ///< Set while its node runs.
    enrolment::registry_controller controller{std::chrono::seconds{1}};
    std::map<std::uint32_t, enrolment::registry_controller::health> peer_health{};
    instant health_due{};
    instant busy_until{};  ///< A step or a join request is in progress until then.
    instant discovery_due{};
    instant cut_off_until{};
    std::uint64_t life = 0;
    bool is_gone = false;  ///< The machine will never come back.

    [[nodiscard]] std::uint32_t number() const { return saved ? saved->id : 0; }
    [[nodiscard]] std::size_t which() const { return saved->id - 1; }
  };
  using verdict_callback = std::function<void(const enrolment::verdict&)>;

  // The actions of a machine are defined in growing_machines.cpp.
  void start(machine& host);
  void kill(machine& host);
  void take_turn(machine& host);
  void ask_to_join(machine& host);
  void reconcile(machine& host);
  void lead(machine& host);
  void execute(machine& leader, const enrolment::controller_step& step);
  void discover_peers(machine& host);
  void contact(machine& host, machine& other);
  void follow_links();
  /// Submits a request to the node registry as a real node does. `on_verdict` is not called if the group does
  /// not respond.
  void submit(machine& target, nlohmann::json request, verdict_callback on_verdict = {});
  [[nodiscard]] bool reaches(const machine& host, const machine& other) const;
  [[nodiscard]] bool is_linked(const machine& host, const machine& other) const;
  [[nodiscard]] machine* numbered(std::uint32_t node);
  [[nodiscard]] machine* running_at(const std::string& address);

  // The actions of operators, and the faults, are defined in growing_world.cpp.
  std::unique_ptr<consensus::state_machine> with_registry(std::size_t index,
                                                          std::unique_ptr<consensus::state_machine> service);
  void found();
  void turn();
  void operate();
  void disturb();
  void move(machine& host);
  /// Called when a step starts for `concerned`, which may be null. Sometimes kills that machine or the
  /// leader.
  void on_step(const std::string& step, machine* concerned);
  [[nodiscard]] std::string unfinished();
  void prove_that_it_serves();
  [[nodiscard]] machine* any_running();
  bool sometimes(std::uint64_t one_in) { return !is_calm_ && random_.below(one_in) == 0; }
  std::string new_address() { return "m" + std::to_string(++addresses_) + ":7000"; }

  const node::node_options options_{};
  random_stream random_;
  simulated_cluster group_;
  std::deque<machine> machines_;
  enrolment::node_registry log_;  ///< The latest revision that any replica has applied.
  std::map<std::string, std::uint64_t> seen_;
  std::uint64_t addresses_ = 0;
  std::uint64_t submitted_ = 0;
  bool is_calm_ = false;
};

}  // namespace bulwark::test
