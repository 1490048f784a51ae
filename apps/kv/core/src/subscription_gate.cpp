// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/subscription_gate.hpp"

namespace bulwark::kv {

subscription_gate::ticket subscription_gate::open() {
  ++issued_;
  open_.try_emplace(latest());
  return latest();
}

void subscription_gate::expire(instant now) {
  constexpr auto timeout = std::chrono::milliseconds{400};
  for (auto& [subscription, seen_at] : open_)
    if (!seen_at) seen_at = now;
  std::erase_if(open_, [&](const auto& entry) { return now - *entry.second >= timeout; });
}

bool subscription_gate::holds(std::uint64_t client, ticket awaited) {
  if (!is_pending(awaited)) return false;
  waiting_.emplace(awaited, client);
  return true;
}

std::vector<std::uint64_t> subscription_gate::take_released() {
  std::vector<std::uint64_t> released;
  while (!waiting_.empty() && !is_pending(waiting_.begin()->first))
    released.push_back(waiting_.extract(waiting_.begin()).value().second);
  return released;
}

}  // namespace bulwark::kv
