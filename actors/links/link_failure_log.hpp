// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "bulwark/actors/core/complaint_log.hpp"
#include "bulwark/actors/core/outage_log.hpp"
#include "bulwark/actors/core/peer_address.hpp"

namespace bulwark {

/// Logs unreachable peers with their address and the cause. The first failure is logged immediately, and
/// repetitions are rate-limited.
///
/// A connector owns this object. It is not thread-safe.
class link_failure_log {
 public:
  /// Records a failed connection attempt.
  void unreached(std::uint32_t peer, const peer_address& address, const std::string& reason, instant now);
  /// Records that a peer that should connect to this node has not done so for a while.
  void unheard(std::uint32_t peer, const peer_address& address, instant now);
  /// Records that a session was established.
  void reached(std::uint32_t peer, const peer_address& address, instant now);
  /// Records that an incoming connection was rejected.
  void refused(const std::string& reason, instant now);

 private:
  std::map<std::uint32_t, outage_log> outages_;
  complaint_log refusals_{std::chrono::minutes{10}};
};

}  // namespace bulwark
