// SPDX-License-Identifier: BSD-3-Clause
// Detects keyed actors that wait for each other, by edge chasing (Chandy, Misra and Haas, 1983).

#include <algorithm>
#include <utility>

#include "key_activations.hpp"

namespace bulwark::consensus::keys {
namespace {

constexpr duration first_probe_after = std::chrono::milliseconds{50};
constexpr duration probe_period = std::chrono::milliseconds{250};
constexpr std::size_t cycle_length_max = 64;
constexpr std::size_t probes_per_step_max = 256;

caf::error call_cycle_error(const std::vector<key_control::turn_id>& path) {
  std::string text = "deadlock: these keyed actors call each other in a cycle: ";
  for (auto turn = path.rbegin(); turn != path.rend(); ++turn) {
    if (turn != path.rbegin()) text += " -> ";
    text += turn->service + '/' + turn->key;
  }
  return caf::make_error(caf::sec::invalid_argument, text);
}

}  // namespace

// A shard moves only when its turns have ended, and a turn may wait for a call into that shard or into
// another one that is moving. So calls from keyed actors still run while a turn looks blocked, which means
// that it has lasted for half as long as the move. That threshold grows, so a steady stream of calls cannot
// delay the move forever.
bool key_activations::accepts(const pending_request& request, std::uint32_t shard) const {
  if (!vacating_[shard] || request.envelope.content.match_elements<key_control::deadlock_probe>())
    return true;
  if (request.caller.number == 0) return false;
  const auto halfway = vacating_since_[shard] + (host_.clock().now() - vacating_since_[shard]) / 2;
  for (const auto* activation : busy_) {
    if (activation->since > halfway) break;
    if (activation->turn && shard_of(*activation->key) == shard) return true;
  }
  return false;
}

void key_activations::probe_blocked_requests() {
  const auto now = host_.clock().now();
  auto probes_left = probes_per_step_max;
  for (auto* activation : busy_) {
    if (now - activation->since < first_probe_after) return;
    if (!activation->turn) continue;
    for (auto& request : activation->waiting) {
      if (request.caller.number == 0 || now < request.next_probe) continue;
      if (probes_left-- == 0) return;
      request.next_probe = now + probe_period;
      pass_to_caller(request, {request.number, {{kind_.name, request.key, activation->turn->number}}});
    }
  }
}

void key_activations::pass_to_caller(const pending_request& request, key_control::deadlock_probe probe) {
  const auto& caller = request.caller;
  if (caller.number == 0 || (request.above && host_.clock().now() >= request.above->deadline)) return;
  const auto host = caller.service == kind_.name ? caf::actor_cast<caf::actor>(&host_)
                                                 : node_.find_key_host(caller.service);
  probe.path.push_back(caller);
  if (host) caf::anon_send(keyed_ref{host}[caller.key], std::move(probe));
}

void key_activations::follow(key_activation& activation, const key_control::deadlock_probe& probe) {
  const auto& path = probe.path;
  if (path.empty() || !activation.turn || activation.turn->number != path.back().number) return;
  if (path.front().number == path.back().number) {
    const auto victim = std::ranges::find(activation.waiting, probe.request, &pending_request::number);
    if (victim == activation.waiting.end()) return;
    victim->fail(call_cycle_error(path));
    activation.waiting.erase(victim);
    return;
  }
  if (path.size() > cycle_length_max ||
      std::ranges::count(path, path.back().number, &key_control::turn_id::number) > 1)
    return;
  pass_to_caller(*activation.turn, probe);
  // Only the probe of the request with the highest number gets round a cycle, so only that request fails.
  auto probes_left = probes_per_step_max;
  for (const auto& request : activation.waiting) {
    if (request.caller.number == 0 || request.number >= probe.request) continue;
    if (probes_left-- == 0) return;
    pass_to_caller(request, probe);
  }
}

}  // namespace bulwark::consensus::keys
