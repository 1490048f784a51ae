// SPDX-License-Identifier: BSD-3-Clause
#include "key_wakeups.hpp"

#include <utility>

#include "key_activation.hpp"

namespace bulwark::consensus::keys {

void key_wakeups::wake_by(key_activation& activation, instant time) {
  auto& entry = activation.wakeup.entry_;
  if (time >= (entry ? (*entry)->first : instant::max())) return;
  cancel(activation);
  entry = schedule_.emplace(time, &activation);
}

void key_wakeups::cancel(key_activation& activation) {
  if (const auto entry = std::exchange(activation.wakeup.entry_, std::nullopt)) schedule_.erase(*entry);
}

std::vector<key_activation*> key_wakeups::take_due(instant now) {
  std::vector<key_activation*> due;
  while (!schedule_.empty() && schedule_.begin()->first <= now)
    cancel(*due.emplace_back(schedule_.begin()->second));
  return due;
}

}  // namespace bulwark::consensus::keys
