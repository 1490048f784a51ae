// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "bulwark/consensus/application_part.hpp"
#include "bulwark/consensus/keyed_actor.hpp"
#include "bulwark/consensus/node_context.hpp"

namespace bulwark {

struct keyed_options {
  duration idle = std::chrono::minutes{2};         ///< an actor without a message for so long is stopped
  duration turn_limit = std::chrono::seconds{10};  ///< one that has not answered by then is killed
  duration patience = std::chrono::seconds{10};    ///< a message whose turn has not come by then is refused
  std::size_t awake_max = 200'000;   ///< on each node; beyond it those that were idle longest are stopped
  std::size_t waiting_max = 65'536;  ///< messages on each node that are not answered yet
  std::size_t waiting_for_key_max = 1024;
  /// A process that is within a handler when its lease has ended is killed, before another node has the key.
  /// Switch it off to stand at a breakpoint there.
  bool kills_process = true;
  std::uint64_t bytes_max = 1u << 30;                   ///< Once all keys take this much, none may grow.
  duration request_retention = std::chrono::hours{24};  ///< How long idempotency keys are remembered.
  std::uint64_t request_bytes_max = 1u << 30;           ///< Once they take this much, new ones are refused.
  /// The name that the keys are stored under. It defaults to the first former name, or else to the name.
  std::string stable_name{};
  std::vector<std::string> former_names{};  ///< The oldest comes first. services::keyed() accepts them, too.
  /// Allows a new default state although some keys may change with it. See docs/versions.md.
  bool accepts_new_default = false;

  /// Empty if the options can work, else what is wrong and what was expected.
  [[nodiscard]] std::string validate() const;
};

namespace consensus {

/// A keyed service without the types of its actors.
struct keyed_kind {
  std::string name;
  keyed_options options;
  std::function<caf::actor(caf::actor_system&, key_start)> spawn;
  packed (*default_state)() = [] { return packed{}; };
};

/// Finds the host of the same service on another node.
using host_finder = std::function<caf::expected<caf::actor>(std::uint32_t node)>;

/// The host of a node, which a keyed_ref speaks to. Throws std::invalid_argument if the options cannot work.
[[nodiscard]] child key_host_child(node_context ties, keyed_kind kind, host_finder host_on);

/// The replicated state, and on each node the supervisor "keyed-NAME" with such a host.
[[nodiscard]] application_part keyed_part(const std::string& name,
                                          std::function<keyed_kind(const services&)> kind,
                                          const keyed_options& options = {});

}  // namespace consensus

/// Each actor gets the arguments, by reference to one copy.
template <class State, class... Parameters, class... Arguments>
[[nodiscard]] consensus::keyed_kind keyed_kind_of(std::string name, const keyed_options& options,
                                                  caf::behavior (*behaviour)(keyed_actor<State>*,
                                                                             Parameters...),
                                                  Arguments... arguments) {
  const auto begin = std::make_shared<const typename keyed_actor<State>::behaviour>(
      [=](keyed_actor<State>* self) { return behaviour(self, arguments...); });
  return {std::move(name), options,
          [begin](caf::actor_system& system, key_start given) -> caf::actor {
            return system.spawn<keyed_actor<State>>(std::move(given), begin);
          },
          [] { return pack(State{}); }};
}

/// An actor for each key, on one node at a time; `names.keyed(name)[key]` stands for it on all of them.
///
///     caf::behavior shopping(keyed_actor<cart>* self);
///     .parts = {keyed_service("cart", shopping)}
///
/// The behaviour may take `const services&` as well. To rename it, set keyed_options::former_names.
template <class State, class... Names>
[[nodiscard]] application_part keyed_service(const std::string& name,
                                             caf::behavior (*behaviour)(keyed_actor<State>*, Names...),
                                             const keyed_options& options = {}) {
  return consensus::keyed_part(
      name,
      [=](const services& names) {
        return keyed_kind_of(name, options, behaviour, std::decay_t<Names>{names}...);
      },
      options);
}

}  // namespace bulwark
