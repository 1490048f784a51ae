// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "bulwark/actors/core/complaint_log.hpp"
#include "bulwark/actors/core/outage_log.hpp"
#include "bulwark/actors/core/peer_address.hpp"

namespace bulwark {

/// Names in the log the peers that cannot be reached, with their addresses and why: at once, and then rarely.
///
/// Owner: a connector; not thread-safe
class link_failure_log {
 public:
  /// A dial came to nothing.
  void unreached(std::uint32_t peer, const peer_address& at, const std::string& why, instant now);
  /// A peer that should dial this node has not done so for a while.
  void unheard(std::uint32_t peer, const peer_address& at, instant now);
  /// There is a session.
  void reached(std::uint32_t peer, const peer_address& at, instant now);
  /// Somebody who dialled this node was refused.
  void refused(const std::string& why, instant now);

 private:
  std::map<std::uint32_t, outage_log> outages_;
  complaint_log refusals_{std::chrono::minutes{10}};
};

}  // namespace bulwark
