// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <gmock/gmock.h>

#include <functional>
#include <map>
#include <memory>
#include <set>

#include "bulwark/actors/relay.hpp"
#include "bulwark/consensus/node_context.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "bulwark/testkit/matchers.hpp"
#include "bulwark/testkit/started.hpp"

namespace bulwark::test {

/// Nodes in virtual time around one state, from which each can be cut off.
template <class State>
class virtual_nodes : public testing::Test {
 protected:
  ~virtual_nodes() override {
    stop_all();
    kill_now(state);
    world.drain();
  }

  consensus::node_context ties(std::uint32_t node) {
    const auto cable = make_relay(world.system(), [this, node](letter what) {
      if (intercept) intercept(what.content);
      if (replies_lost.contains(node))
        what.sender =
            caf::actor_cast<caf::strong_actor_ptr>(make_relay(world.system(), [](const letter&) {}));
      if (!cut_off.contains(node)) post_letter(state, std::move(what));
    });
    const auto hold = holds[node] = std::make_shared<bool>();
    return {node, cable, [this, node] { return draining.contains(node); },
            [weak = std::weak_ptr{hold}] { return weak.lock(); }};
  }

  testkit::observed_tree& start(std::uint32_t node, child one) {
    trees[node] =
        std::make_unique<testkit::observed_tree>(world, supervisor_options{.children = {std::move(one)}});
    return *trees[node];
  }

  void stop(std::uint32_t node) {
    ask_to_stop(trees.at(node)->root());
    world.advance(std::chrono::seconds{1});
  }

  /// The last first: each expects no more actors than there were before it.
  void stop_all() {
    cut_off.clear();
    while (!trees.empty()) trees.erase(std::prev(trees.end()));
  }

  [[nodiscard]] bool holds_drain(std::uint32_t node) const { return holds.at(node).use_count() > 1; }

  /// Lets time pass until it has come, for a minute at most.
  template <class T>
  testkit::reply<T> await(const later<T>& what) {
    const auto got = testkit::started(world.system(), what);
    world.drain();
    for (int left = 6000; got->pending() && left > 0; --left) world.advance(std::chrono::milliseconds{10});
    return *got;
  }

  testkit::deterministic_system world;
  const caf::actor state = consensus::spawn_unreplicated<State>(world.system());
  std::function<void(caf::message&)> intercept;  ///< Sees each command on its way, and may change it.
  std::set<std::uint32_t> cut_off;
  std::set<std::uint32_t> replies_lost;  ///< Their commands still reach the state.
  std::set<std::uint32_t> draining;
  std::map<std::uint32_t, std::shared_ptr<const void>> holds;
  std::map<std::uint32_t, std::unique_ptr<testkit::observed_tree>> trees;
};

}  // namespace bulwark::test
