// SPDX-License-Identifier: BSD-3-Clause
#include "link_failure_log.hpp"

#include <chrono>

#include "bulwark/actors/spdlog.hpp"

namespace bulwark {

namespace {

std::string outage_duration_text(duration span) {
  using namespace std::chrono;
  if (span < 1s) return std::to_string(duration_cast<milliseconds>(span).count()) + " ms";
  if (span < 2min) return std::to_string(duration_cast<seconds>(span).count()) + " s";
  if (span < 2h) return std::to_string(duration_cast<minutes>(span).count()) + " min";
  return std::to_string(duration_cast<hours>(span).count()) + " h";
}

}  // namespace

void link_failure_log::unreached(std::uint32_t peer, const peer_address& address, const std::string& reason,
                                 instant now) {
  const auto since = outages_[peer].failed(reason, now);
  if (!since) return;
  const auto repeated =
      *since < outage_log::pause_min ? std::string{} : ", for " + outage_duration_text(*since);
  spdlog::warn("connector: cannot reach n{} at {}: {}{}; retrying", peer, to_string(address), reason,
               repeated);
}

void link_failure_log::unheard(std::uint32_t peer, const peer_address& address, instant now) {
  if (outages_[peer].failed("unheard", now))
    spdlog::warn(
        "connector: n{} at {} has not connected; the node with the higher ID opens the connection, so check "
        "that it is running and read its log; still waiting",
        peer, to_string(address));
}

void link_failure_log::reached(std::uint32_t peer, const peer_address& address, instant now) {
  if (const auto lasted = outages_[peer].worked(now))
    spdlog::info("connector: n{} at {} is now reachable, after {}", peer, to_string(address),
                 outage_duration_text(*lasted));
}

void link_failure_log::refused(const std::string& reason, instant now) {
  if (refusals_.note(reason, now)) spdlog::error("connector: refused a hello: {}", reason);
}

}  // namespace bulwark
