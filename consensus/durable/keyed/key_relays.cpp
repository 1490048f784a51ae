// SPDX-License-Identifier: BSD-3-Clause
#include "key_relays.hpp"

#include <algorithm>

namespace bulwark::consensus::keys {

namespace {

constexpr duration probe_pause_min = std::chrono::milliseconds{25};
constexpr std::uint32_t probe_pause_doublings_max = 5;

}  // namespace

std::uint32_t key_relays::relay_to(destination target) const {
  const auto found = routes_.find(target);
  return found == routes_.end() ? 0 : found->second.relay;
}

bool key_relays::is_probe_due(destination target, instant now) const {
  const auto found = routes_.find(target);
  return found == routes_.end() || now >= found->second.next_probe;
}

std::uint32_t key_relays::begin_probe(destination target, const std::vector<std::uint32_t>& candidates,
                                      instant now) {
  if (candidates.empty()) {
    end_probe(target, 0, now);
    return 0;
  }
  auto& known = routes_[target];
  known.next_probe = instant::max();
  return candidates[known.probes++ % candidates.size()];
}

void key_relays::end_probe(destination target, std::uint32_t relay, instant now) {
  auto& known = routes_[target];
  known.relay = relay;
  known.failures = relay != 0 ? 0 : std::min(known.failures + 1, probe_pause_doublings_max);
  known.next_probe = now + probe_pause_min * (1 << known.failures);
}

void key_relays::distrust(std::uint32_t relay) {
  for (auto& [target, known] : routes_)
    if (known.relay == relay) known.relay = 0;
}

std::optional<std::uint32_t> key_relays::way_of(const std::string& key) const {
  const auto found = keys_.find(key);
  return found == keys_.end() ? std::nullopt : std::optional{found->second.relay};
}

void key_relays::on_sent(const std::string& key, std::uint32_t relay) {
  auto& known = keys_[key];
  known = {relay, known.requests + 1};
}

void key_relays::on_returned(const std::string& key) {
  if (const auto found = keys_.find(key); --found->second.requests == 0) keys_.erase(found);
}

}  // namespace bulwark::consensus::keys
