// SPDX-License-Identifier: BSD-3-Clause
#include "holder_actor.hpp"

#include <chrono>
#include <stdexcept>

#include "bulwark/consensus/unreplicated.hpp"
#include "log/random_not_zero.hpp"
#include "replicated/replicated_envelope.hpp"

namespace bulwark::consensus {

std::int64_t time_of_day_ms(caf::actor_system& system) {
  if (!has_virtual_time(system)) return unix_ms();
  return std::chrono::floor<std::chrono::milliseconds>(system.clock().now().time_since_epoch()).count();
}

node_ties ties_of(const services& names, const std::string& state) {
  auto found = names.own_state(state);
  if (!found)
    throw std::invalid_argument{"there is no replicated state \"" + state +
                                "\"; expected the part that brings it among those of the application"};
  return {names.node(), std::move(found), [names] { return names.is_draining(); },
          [names] { return names.hold_drain(); }};
}

child patient_supervisor(std::string name, std::vector<child> children) {
  for (auto& one : children)
    one.spec.delays = {.initial = std::chrono::milliseconds{20}, .max = std::chrono::seconds{1}};
  return supervisor_child({.name = std::move(name),
                           .flags = {.intensity = supervisor_flags::unlimited},
                           .children = std::move(children)});
}

holder_actor::holder_actor(caf::actor_config& config, node_ties given)
    : system_actor{config}, ties_{std::move(given)}, drain_hold_{ties_.hold_drain()} {
  join_anew();
}

void holder_actor::join_anew() {
  // A test gets the same run every time.
  const auto drawn = has_virtual_time(home_system()) ? home_system().next_actor_id() : random_not_zero();
  self_on_roll_ = {drawn, ties_.node, 0};
}

void holder_actor::begin() {
  set_exit_handler([this](const caf::exit_msg& order) {
    if (!order.reason || std::exchange(stops_for_, order.reason)) return;
    bulwark::detail::wait_then(this, std::chrono::seconds{1}, [this] { quit(*stops_for_); });
    on_stop();
    speak_soon();
  });
  send(this, tick{});
}

void holder_actor::on_exit() {
  drain_hold_.reset();
  ties_ = {};
}

bool holder_actor::takes(caf::mailbox_element& element) {
  if (element.content().match_elements<tick>()) {
    delayed_send(this, tick_length, tick{});
    on_tick();
  } else if (element.content().match_elements<speak_turn>()) {
    will_speak_ = false;
  } else {
    return false;
  }
  if (!is_speaking_) speak();
  return true;
}

void holder_actor::speak_soon() {
  if (!is_speaking_ && !std::exchange(will_speak_, true)) send(this, speak_turn{});
}

holder holder_actor::next_turn() {
  ++self_on_roll_.turn;
  return self_on_roll_;
}

}  // namespace bulwark::consensus
