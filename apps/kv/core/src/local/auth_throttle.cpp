// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/auth_throttle.hpp"

#include <algorithm>

namespace bulwark::kv {

namespace {

constexpr auto door_memory = std::chrono::minutes{1};
constexpr std::size_t noted_bytes_max = 256;

}  // namespace

std::string auth_throttle::host_of(const client_record& client) const {
  auto host = client.address.substr(0, client.address.rfind(':'));
  return suspects_.size() < hosts_max || suspects_.contains(host) ? host : "";
}

void auth_throttle::note(denied_attempt what, instant now) {
  if (what.what.of == denial::cause::password) {
    std::erase_if(suspects_, [&](const auto& one) { return now - one.second.last_failure > door_memory; });
    auto& host = suspects_[host_of(what.client)];
    ++host.failures;
    host.last_failure = now;
  }
  for (auto* text : {&what.user, &what.what.object}) *text = text->substr(0, noted_bytes_max);
  const auto same = std::ranges::find_if(denials_, [&](const auto& earlier) {
    const auto& one = earlier.second;
    return now - earlier.first <= door_memory && one.what.of == what.what.of &&
           one.what.object == what.what.object && one.user == what.user && one.context == what.context;
  });
  if (same != denials_.end()) {
    what.count += same->second.count;
    denials_.erase(same);
  }
  denials_.emplace_front(now, std::move(what));
  if (denials_.size() > denials_max) denials_.pop_back();
}

std::optional<duration> auth_throttle::turn_of(const client_record& client, instant now) {
  const auto found = suspects_.find(host_of(client));
  if (found == suspects_.end()) return duration{};
  auto& host = found->second;
  if (host.failures < free_failures || now - host.last_failure > door_memory) return duration{};
  const auto turn = std::max(host.next_turn, now);
  if (turn - now > wait_max) return std::nullopt;
  host.next_turn = turn + spacing;
  return turn - now;
}

std::vector<denied_attempt> auth_throttle::denials(instant now) const {
  std::vector<denied_attempt> all;
  for (const auto& [when, one] : denials_) all.emplace_back(one).age = now - when;
  return all;
}

}  // namespace bulwark::kv
