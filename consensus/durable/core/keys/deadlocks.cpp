// SPDX-License-Identifier: BSD-3-Clause
#include "deadlocks.hpp"

#include <algorithm>

#include "key_activation.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr duration first_probe_after = std::chrono::milliseconds{50};
constexpr duration probe_period = std::chrono::milliseconds{250};
constexpr std::size_t cycle_length_max = 64;
constexpr std::size_t probes_per_step_max = 256;

host_error call_cycle_error(const std::vector<key_control::turn_id>& path) {
  std::string text = "deadlock: these keyed actors call each other in a cycle: ";
  for (auto turn = path.rbegin(); turn != path.rend(); ++turn) {
    if (turn != path.rbegin()) text += " -> ";
    text += turn->service + '/' + turn->key;
  }
  return {host_error::code::invalid, text};
}

void pass_to_caller(const host_context& context, const key_request& request,
                    key_control::deadlock_probe probe) {
  if (request.caller.number == 0 || context.now() >= request.deadline) return;
  probe.path.push_back(request.caller);
  context.effects.send_probe(std::move(probe));
}

}  // namespace

void probe_blocked_requests(const host_context& context, const key_actors& actors) {
  auto probes_left = probes_per_step_max;
  for (const auto* activation : actors.in_phase(actor_phase::busy)) {
    if (context.now() - activation->actor.since() < first_probe_after) return;
    for (const auto& request : activation->queue.waiting()) {
      if (request->caller.number == 0 || context.now() < request->next_probe) continue;
      if (probes_left-- == 0) return;
      request->next_probe = context.now() + probe_period;
      pass_to_caller(
          context, *request,
          {request->number, {{context.settings.service, request->key, activation->actor.turn()->number}}});
    }
  }
}

void follow_probe(const host_context& context, key_activation& activation,
                  const key_control::deadlock_probe& probe) {
  const auto& path = probe.path;
  const auto* turn = activation.actor.turn();
  if (path.empty() || !turn || turn->number != path.back().number) return;
  if (path.front().number == turn->number) {
    const auto is_victim = [&](const key_request& queued) { return queued.number == probe.request; };
    for (const auto& victim : activation.queue.take_if(is_victim))
      context.effects.reply(*victim, call_cycle_error(path));
    return;
  }
  if (path.size() > cycle_length_max ||
      std::ranges::count(path, turn->number, &key_control::turn_id::number) > 1)
    return;
  pass_to_caller(context, *turn, probe);
  // Only the probe of the request with the highest number gets round a cycle, so only that request fails.
  auto probes_left = probes_per_step_max;
  for (const auto& request : activation.queue.waiting()) {
    if (request->caller.number == 0 || request->number >= probe.request) continue;
    if (probes_left-- == 0) return;
    pass_to_caller(context, *request, probe);
  }
}

}  // namespace bulwark::consensus::keys
