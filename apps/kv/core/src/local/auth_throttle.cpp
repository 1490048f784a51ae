// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/auth_throttle.hpp"

#include <algorithm>

namespace bulwark::kv {

namespace {

constexpr auto denial_window = std::chrono::minutes{1};
constexpr std::size_t noted_bytes_max = 256;

}  // namespace

std::string auth_throttle::host_of(const client_record& client) const {
  auto host = client.address.substr(0, client.address.rfind(':'));
  return suspects_.size() < hosts_max || suspects_.contains(host) ? host : "";
}

void auth_throttle::note(denied_attempt attempt, instant now) {
  if (attempt.what.of == denial::cause::password) {
    std::erase_if(suspects_,
                  [&](const auto& entry) { return now - entry.second.last_failure > denial_window; });
    auto& host = suspects_[host_of(attempt.client)];
    ++host.failures;
    host.last_failure = now;
  }
  for (auto* text : {&attempt.user, &attempt.what.object}) *text = text->substr(0, noted_bytes_max);
  const auto duplicate = std::ranges::find_if(denials_, [&](const auto& earlier) {
    const auto& recorded = earlier.second;
    return now - earlier.first <= denial_window && recorded.what.of == attempt.what.of &&
           recorded.what.object == attempt.what.object && recorded.user == attempt.user &&
           recorded.context == attempt.context;
  });
  if (duplicate != denials_.end()) {
    attempt.count += duplicate->second.count;
    denials_.erase(duplicate);
  }
  denials_.emplace_front(now, std::move(attempt));
  if (denials_.size() > denials_max) denials_.pop_back();
}

std::optional<duration> auth_throttle::turn_of(const client_record& client, instant now) {
  const auto found = suspects_.find(host_of(client));
  if (found == suspects_.end()) return duration{};
  auto& host = found->second;
  if (host.failures < free_failures || now - host.last_failure > denial_window) return duration{};
  const auto turn = std::max(host.next_turn, now);
  if (turn - now > wait_max) return std::nullopt;
  host.next_turn = turn + spacing;
  return turn - now;
}

std::vector<denied_attempt> auth_throttle::denials(instant now) const {
  std::vector<denied_attempt> attempts;
  for (const auto& [when, recorded] : denials_) attempts.emplace_back(recorded).age = now - when;
  return attempts;
}

}  // namespace bulwark::kv
