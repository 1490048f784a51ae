// SPDX-License-Identifier: BSD-3-Clause
#include "lease_holder.hpp"

#include <chrono>
#include <stdexcept>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/consensus/holder_identity.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "replicated/replicated_envelope.hpp"

namespace bulwark::consensus {

std::int64_t time_of_day_ms(caf::actor_system& system) {
  if (!has_virtual_time(system)) return unix_ms();
  return std::chrono::floor<std::chrono::milliseconds>(system.clock().now().time_since_epoch()).count();
}

node_context ties_of(const services& names, const std::string& state) {
  auto found = names.own_state(state);
  if (!found)
    throw std::invalid_argument{"there is no replicated state \"" + state +
                                "\"; expected the part that brings it among those of the application"};
  static const auto runs_suspect = std::make_shared<std::atomic<bool>>();
  const auto find_key_host = [names](const std::string& service) {
    if (!names.own_state(keys::state_name(service))) return caf::actor{};
    return names.local(keyed_ref::host_name(service));
  };
  return {names.node(),
          std::move(found),
          [names] { return names.is_draining(); },
          [names] { return names.hold_drain(); },
          runs_suspect,
          find_key_host};
}

child patient_supervisor(std::string name, std::vector<child> children) {
  for (auto& one : children)
    one.spec.delays = {.initial = std::chrono::milliseconds{20}, .max = std::chrono::seconds{1}};
  // A blocked worker cannot be killed. Waiting for it would only keep its process alive.
  constexpr auto kill_limit = std::chrono::milliseconds{100};
  return supervisor_child({.name = std::move(name),
                           .flags = {.intensity = supervisor_flags::unlimited, .kill_limit = kill_limit},
                           .children = std::move(children)});
}

lease_holder::lease_holder(caf::actor_config& config, node_context given)
    : system_actor{config}, ties_{std::move(given)}, drain_hold_{ties_.hold_drain()} {
  join_anew();
}

void lease_holder::join_anew() {
  // A test gets the same run every time.
  const auto drawn = has_virtual_time(home_system()) ? home_system().next_actor_id() : next_holder_id();
  self_on_roll_ = {drawn, ties_.node, 0};
}

void lease_holder::begin() {
  set_exit_handler([this](const caf::exit_msg& order) {
    if (!order.reason || std::exchange(stops_for_, order.reason)) return;
    bulwark::detail::wait_then(this, std::chrono::seconds{1}, [this] { quit(*stops_for_); });
    on_stop();
    speak_soon();
  });
  send(this, tick{});
}

void lease_holder::on_exit() {
  end_isolation();
  drain_hold_.reset();
  ties_ = {};
}

bool lease_holder::takes(caf::mailbox_element& element) {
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

void lease_holder::speak_soon() {
  if (!is_speaking_ && !std::exchange(will_speak_, true)) send(this, speak_turn{});
}

void lease_holder::watch_holders(const std::vector<holder>& holders) {
  others_.saw(holders, clock().now());
  dead_predecessors_.clear();
  for (const auto& other : holders)
    if (other.node == self_on_roll_.node && is_holder_of_dead_process(other.id))
      dead_predecessors_.push_back(other);
  if (!dead_predecessors_.empty())
    complain("dead predecessor",
             "this node's previous process is dead, so its keys and jobs are released without waiting for "
             "its lease");
}

std::vector<holder> lease_holder::lost_holders() const {
  auto lost = others_.silent();
  lost.insert(lost.end(), dead_predecessors_.begin(), dead_predecessors_.end());
  return lost;
}

bool lease_holder::begin_isolation() {
  has_isolation_ = has_isolation_ || !ties_.runs_suspect->exchange(true);
  return has_isolation_;
}

void lease_holder::end_isolation() {
  if (std::exchange(has_isolation_, false)) *ties_.runs_suspect = false;
}

holder lease_holder::next_turn() {
  ++self_on_roll_.turn;
  return self_on_roll_;
}

}  // namespace bulwark::consensus
