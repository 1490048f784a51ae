// SPDX-License-Identifier: BSD-3-Clause
#include "packet_inbox.hpp"

#include <chrono>

#include "bulwark/actors/spdlog.hpp"

namespace bulwark::consensus {

void packet_inbox::drop(const std::string& why, instant now) {
  ++dropped_;
  if (dropped_ > 1 && now - told_at_ < std::chrono::seconds{1}) return;
  told_at_ = now;
  spdlog::warn("replica {}: dropped a packet, {} in all: {}", to_string(self_), dropped_, why);
}

}  // namespace bulwark::consensus
