// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "bulwark/actors/packed.hpp"
#include "bulwark/supervision/actor_child.hpp"
#include "bulwark/supervision/process_options.hpp"
#include "bulwark/supervision/services.hpp"

namespace bulwark {

/// Call this first in main() if the program has isolated children. A child process runs the same main(), and
/// never returns from this function. In any other process it returns at once. run_program() and the test kit
/// call it for you. `configure` registers the messages that are not declared with BULWARK_MESSAGES.
void run_if_isolated(const std::function<void(caf::actor_system_config&)>& configure = {});

namespace detail {

/// An isolated process creates its actor from this.
struct isolated_start {
  caf::actor_system& system;
  const services& names;
  std::uintptr_t behaviour;
  std::vector<packed> arguments;
};

/// Tells another process of this program which actor to run: either a `definition` or a `function`.
struct isolated_code {
  std::string definition{};
  caf::actor (*function)(const isolated_start&) = nullptr;
  std::uintptr_t behaviour = 0;
  std::vector<packed> arguments{};
};

/// A function with captures cannot be sent to a process, so each process defines it on its way through
/// main(). Returns a value for isolated_code::definition, which is empty once run_if_isolated() has been
/// called.
[[nodiscard]] std::string define_isolated(const std::string& name,
                                          std::function<caf::actor(const isolated_start&)> spawn);

/// Returns whether this is a node of a test cluster, which runs isolated code as ordinary actors.
[[nodiscard]] bool simulates_isolation();

[[nodiscard]] child isolated_child_of(std::string id, const process_options& options,
                                      const isolated_code& code, const std::optional<services>& names);
/// Returns the processes of a service. A test cluster runs copies of `in_process` instead.
[[nodiscard]] child isolated_pool(const services& names, const std::string& name,
                                  const process_pool_options& options, const std::string& definition,
                                  const child& in_process);

// An isolated actor reports to its parent through these functions.
caf::behavior run_isolated_start(service_actor& self, const std::function<caf::behavior()>& make);
caf::invoke_message_result run_isolated_turn(service_actor& self, caf::mailbox_element& element,
                                             const std::function<caf::invoke_message_result()>& consume);

template <class Self>
class isolated_actor final : public Self {
  static_assert(std::is_base_of_v<service_actor, Self>, "an isolated actor must be a service_actor");

 public:
  isolated_actor(caf::actor_config& config, std::function<caf::behavior(Self*)> make)
      : Self{config}, make_{std::move(make)} {}

  caf::behavior make_behavior() override {
    return run_isolated_start(*this, [this] { return make_(this); });
  }

  caf::invoke_message_result consume(caf::mailbox_element& element) override {
    return run_isolated_turn(*this, element, [&] { return Self::consume(element); });
  }

 private:
  const std::function<caf::behavior(Self*)> make_;
};

/// Spawns the one actor of an isolated process. It keeps its arguments as actor_child() does.
template <class Self, class... Parameters, class... Arguments>
caf::actor spawn_isolated(caf::actor_system& system, caf::behavior (*behaviour)(Self*, Parameters...),
                          const Arguments&... arguments) {
  const std::function<caf::behavior(Self*)> make =
      [behaviour, kept = std::tuple<kept_argument<Parameters>...>{arguments...}](Self* self) {
        return std::apply([&](const auto&... each) { return behaviour(self, each...); }, kept);
      };
  return system.spawn<isolated_actor<Self>>(make);
}

template <class Parameter>
using sent_argument = std::conditional_t<std::is_same_v<std::decay_t<Parameter>, std::string_view>,
                                         std::string, std::decay_t<Parameter>>;

template <class T>
packed send_argument(const T& argument, std::optional<services>& names) {
  if constexpr (std::is_same_v<T, services>) {
    names = argument;
    return {};
  } else {
    return pack(argument);
  }
}

template <class T>
T receive_argument(const isolated_start& start, [[maybe_unused]] std::size_t index) {
  if constexpr (std::is_same_v<T, services>)
    return start.names;
  else
    return unpack<T>(start.arguments.at(index));
}

template <class Self, class... Parameters>
caf::actor spawn_with_sent_arguments(const isolated_start& start) {
  // NOLINTNEXTLINE(performance-no-int-to-ptr): the address comes from another process
  const auto behaviour = reinterpret_cast<caf::behavior (*)(Self*, Parameters...)>(start.behaviour);
  const auto spawn = [&]<std::size_t... Index>(std::index_sequence<Index...>) {
    return spawn_isolated(start.system, behaviour,
                          receive_argument<sent_argument<Parameters>>(start, Index)...);
  };
  return spawn(std::index_sequence_for<Parameters...>{});
}

}  // namespace detail

/// Works like actor_child(), but each incarnation runs in a process of its own; see docs/isolation.md.
///
///     isolated_child("ocr", {.memory_max = 512_MiB}, recognizing, "eng")
///
/// The arguments are serialized, so they must be numbers, strings, containers, declared structs or the node's
/// `services`. Queued messages are carried over to the next incarnation. Throws std::invalid_argument.
template <class Self, class... Parameters, class... Arguments>
[[nodiscard]] child isolated_child(std::string id, const process_options& options,
                                   caf::behavior (*behaviour)(Self*, Parameters...),
                                   const Arguments&... arguments) {
  if (detail::simulates_isolation()) {
    auto simulated = actor_child(std::move(id), behaviour, arguments...);
    simulated.spec.mail.carry_over = true;
    return simulated;
  }
  std::optional<services> names;
  const detail::isolated_code code{.function = &detail::spawn_with_sent_arguments<Self, Parameters...>,
                                   .behaviour = reinterpret_cast<std::uintptr_t>(behaviour),
                                   .arguments = {detail::send_argument(
                                       static_cast<detail::sent_argument<Parameters>>(arguments), names)...}};
  return detail::isolated_child_of(std::move(id), options, code, names);
}

template <class Self, class... Parameters, class... Arguments>
[[nodiscard]] child isolated_child(std::string id, caf::behavior (*behaviour)(Self*, Parameters...),
                                   const Arguments&... arguments) {
  return isolated_child(std::move(id), process_options{}, behaviour, arguments...);
}

}  // namespace bulwark
