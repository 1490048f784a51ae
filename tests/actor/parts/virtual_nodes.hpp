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

/// A fixture of nodes in virtual time that share one state. Each node can be cut off from the state.
template <class State>
class virtual_nodes : public testing::Test {
 protected:
  ~virtual_nodes() override {
    stop_all();
    kill_now(state);
    world.drain();
  }

  consensus::node_context ties(std::uint32_t node) {
    const auto relay = make_relay(world.system(), [this, node](letter mail) {
      if (intercept) intercept(mail.content);
      if (replies_lost.contains(node))
        mail.sender =
            caf::actor_cast<caf::strong_actor_ptr>(make_relay(world.system(), [](const letter&) {}));
      if (!cut_off.contains(node)) post_letter(state, std::move(mail));
    });
    const auto hold = holds[node] = std::make_shared<bool>();
    return {node, relay, [this, node] { return draining.contains(node); },
            [weak = std::weak_ptr{hold}] { return weak.lock(); }};
  }

  testkit::observed_tree& start(std::uint32_t node, child spec) {
    trees[node] =
        std::make_unique<testkit::observed_tree>(world, supervisor_options{.children = {std::move(spec)}});
    return *trees[node];
  }

  void stop(std::uint32_t node) {
    ask_to_stop(trees.at(node)->root());
    world.advance(std::chrono::seconds{1});
  }

  /// Stops the trees in reverse order, because each checks that no more actors remain than existed before it.
  void stop_all() {
    cut_off.clear();
    while (!trees.empty()) trees.erase(std::prev(trees.end()));
  }

  [[nodiscard]] bool holds_drain(std::uint32_t node) const { return holds.at(node).use_count() > 1; }

  /// Starts `task` and advances time until it completes, for at most a minute.
  template <class T>
  testkit::reply<T> await(const later<T>& task) {
    const auto response = testkit::started(world.system(), task);
    world.drain();
    for (int left = 6000; response->pending() && left > 0; --left)
      world.advance(std::chrono::milliseconds{10});
    return *response;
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
