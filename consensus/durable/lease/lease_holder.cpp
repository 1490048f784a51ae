// SPDX-License-Identifier: BSD-3-Clause
#include "lease_holder.hpp"

#include <chrono>
#include <stdexcept>

#include "bulwark/actors/cluster_time.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/next_tick.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/holder_identity.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "replicated/replicated_envelope.hpp"

namespace bulwark::consensus {

namespace {

struct suspect_flag {
  std::shared_ptr<std::atomic<bool>> is_running = std::make_shared<std::atomic<bool>>();
};

}  // namespace

std::int64_t time_of_day_ms(caf::actor_system& system) { return cluster_time(system).likely_ms; }

node_context ties_of(const services& names, const std::string& state) {
  auto found = names.own_state(state);
  if (!found)
    throw std::invalid_argument{"there is no replicated state \"" + state +
                                "\"; add the part that provides it to the application's parts"};
  const auto find_key_host = [names](const std::string& service) {
    if (!names.own_state(keys::state_name(service))) return caf::actor{};
    return names.local(keyed_ref::host_name(service));
  };
  const auto find_job_queue = [names](const std::string& queue) {
    return std::pair{names.own_state(queue), names.local(runner_name_of(queue))};
  };
  return {names.node(),
          std::move(found),
          [names] { return names.is_draining(); },
          [names] { return names.hold_drain(); },
          process_local<suspect_flag>().is_running,
          find_key_host,
          find_job_queue};
}

child unlimited_supervisor(std::string name, std::vector<child> children) {
  for (auto& supervised : children)
    if (supervised.spec.delays == child_spec{}.delays)
      supervised.spec.delays = {.initial = std::chrono::milliseconds{20}, .max = std::chrono::seconds{1}};
  // A blocked worker cannot be killed. Waiting for it would only keep its process alive.
  constexpr auto kill_limit = std::chrono::milliseconds{100};
  // Children that take their time, such as processes, hold up neither each other nor the rest.
  const auto start_width =
      1 + static_cast<std::uint32_t>(std::ranges::count(children, true, &child::reports_ready));
  return supervisor_child({.name = std::move(name),
                           .flags = {.intensity = supervisor_flags::unlimited,
                                     .kill_limit = kill_limit,
                                     .start_width = start_width},
                           .children = std::move(children)});
}

lease_holder::lease_holder(caf::actor_config& config, node_context node)
    : batching_actor{config}, node_context_{std::move(node)}, drain_hold_{node_context_.hold_drain()} {
  reset_identity();
}

void lease_holder::reset_identity() {
  // A deterministic_system has no seeded random source.
  const bool lacks_seed = has_virtual_time(home_system()) && !is_simulated();
  const auto holder_id = lacks_seed ? home_system().next_actor_id() : next_holder_id();
  identity_ = {holder_id, node_context_.node, 0};
}

void lease_holder::begin() {
  set_exit_handler([this](const caf::exit_msg& signal) {
    if (!signal.reason || std::exchange(stop_reason_, signal.reason)) return;
    bulwark::detail::wait_then(this, std::chrono::seconds{1}, [this] { quit(*stop_reason_); });
    on_stop();
    flush_soon();
  });
  send(this, tick{});
}

void lease_holder::on_exit() {
  end_isolation();
  drain_hold_.reset();
  node_context_ = {};
  exchange_target_ = nullptr;
}

bool lease_holder::takes(caf::mailbox_element& element) {
  if (element.content().match_elements<tick>()) {
    scheduled_send(this, next_tick(system(), tick_length), tick{});
    on_tick();
  } else if (element.content().match_elements<flush_request>()) {
    is_flush_scheduled_ = false;
  } else {
    return false;
  }
  if (!is_exchanging_) flush();
  return true;
}

void lease_holder::flush_soon() {
  if (!is_exchanging_ && !std::exchange(is_flush_scheduled_, true)) send(this, flush_request{});
}

void lease_holder::watch_holders(const std::vector<holder>& holders) {
  others_.saw(holders, clock().now());
  dead_predecessors_.clear();
  for (const auto& other : holders)
    if (other.node == identity_.node && is_holder_of_dead_process(other.id))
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
  has_isolation_ = has_isolation_ || !node_context_.runs_suspect->exchange(true);
  return has_isolation_;
}

void lease_holder::end_isolation() {
  if (std::exchange(has_isolation_, false)) *node_context_.runs_suspect = false;
}

holder lease_holder::next_turn() {
  ++identity_.turn;
  return identity_;
}

}  // namespace bulwark::consensus
