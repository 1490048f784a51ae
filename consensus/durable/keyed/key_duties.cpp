// SPDX-License-Identifier: BSD-3-Clause
// Schedules the work that a key has even when no message arrives.
#include <algorithm>

#include "bulwark/actors/messages.hpp"
#include "key_activations.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr duration watch_time_max = std::chrono::seconds{5};
constexpr duration lease_check_period = std::chrono::milliseconds{250};

bool is_finished(const kept_key& stored) {
  return stored.extension().label.empty() || stored.extension().retention_ms > 0;
}

}  // namespace

key_activations::key_duties& key_activations::duties_of(key_activation& activation) {
  if (!activation.duties) activation.duties = std::make_unique<key_duties>();
  return *activation.duties;
}

caf::error key_activations::check_support(const pending_request& request) const {
  if (is_version_3_) return {};
  if (!kind_.needs_version_3 && !request.as<key_control::lock_request>() &&
      !request.as<key_control::delivery>())
    return {};
  return unsupported_error();
}

caf::error key_activations::unsupported_error() const {
  return caf::make_error(
      service_error::not_handled,
      "transactions, outboxes and workflows are off until every node has started with this release "
      "of bulwark and with the service " +
          kind_.name);
}

void key_activations::attend(key_activation& activation) {
  if (!activation.duties && !activation.kept->extension().is_unfinished()) return;
  check_again_at(activation, attend_lock(activation));
  // Another host may have sent the outbox so long ago that the receivers have forgotten its messages.
  const auto now = host_.clock().now();
  check_again_at(activation, permit_->may_act(now) ? attend_outbox(activation) : now + lease_check_period);
  check_again_at(activation, end_watches(activation));
}

void key_activations::check_again_at(key_activation& activation, instant time) {
  auto& next_check = duties_of(activation).next_check;
  if (time >= next_check) return;
  next_check = time;
  duty_checks_.emplace(time, *activation.key);
}

void key_activations::attend_due_keys() {
  const auto now = host_.clock().now();
  for (auto left = duty_checks_.size(); left > 0 && duty_checks_.begin()->first <= now; --left) {
    const auto check = duty_checks_.extract(duty_checks_.begin());
    auto* const activation = find(check.mapped());
    if (!activation || !activation->duties || activation->duties->next_check != check.key()) continue;
    activation->duties->next_check = instant::max();
    advance(*activation);
  }
}

bool key_activations::is_needed(const key_activation& activation) const {
  if (!activation.waiting.empty()) return true;
  if (activation.duties && (activation.duties->lock.is_held() || !activation.duties->watchers.empty()))
    return true;
  // The next host of the shard resumes its unfinished keys.
  return activation.kept->extension().is_unfinished() && !vacating_[shard_of(*activation.key)];
}

bool key_activations::begin_watch(key_activation& activation, pending_request& request) {
  if (request.watch_until || is_finished(*activation.kept)) return false;
  const std::chrono::milliseconds wait{request.as<key_control::when_finished>()->wait_ms};
  request.watch_until = host_.clock().now() + std::min<duration>(wait, watch_time_max);
  check_again_at(activation, *request.watch_until);
  duties_of(activation).watchers.push_back(std::move(request));
  return true;
}

instant key_activations::end_watches(key_activation& activation) {
  auto& watchers = duties_of(activation).watchers;
  auto earliest = instant::max();
  for (auto next = watchers.begin(); next != watchers.end();) {
    const auto watcher = next++;
    if (is_finished(*activation.kept) || *watcher->watch_until <= host_.clock().now()) {
      activation.waiting.splice(activation.waiting.end(), watchers, watcher);
    } else {
      earliest = std::min(earliest, *watcher->watch_until);
    }
  }
  return earliest;
}

}  // namespace bulwark::consensus::keys
