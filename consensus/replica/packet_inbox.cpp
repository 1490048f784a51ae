// SPDX-License-Identifier: BSD-3-Clause
#include "packet_inbox.hpp"

#include <chrono>

#include "bulwark/actors/spdlog.hpp"

namespace bulwark::consensus {

void packet_inbox::drop(const std::string& reason, instant now) {
  ++dropped_;
  if (dropped_ > 1 && now - last_warning_at_ < std::chrono::seconds{1}) return;
  last_warning_at_ = now;
  spdlog::warn("replica {}: dropped a packet ({} in total): {}", to_string(self_), dropped_, reason);
}

}  // namespace bulwark::consensus
