// SPDX-License-Identifier: BSD-3-Clause
#include "link_failure_log.hpp"

#include <chrono>

#include "bulwark/actors/spdlog.hpp"

namespace bulwark {

namespace {

std::string length_text(duration span) {
  using namespace std::chrono;
  if (span < 1s) return std::to_string(duration_cast<milliseconds>(span).count()) + " ms";
  if (span < 2min) return std::to_string(duration_cast<seconds>(span).count()) + " s";
  if (span < 2h) return std::to_string(duration_cast<minutes>(span).count()) + " min";
  return std::to_string(duration_cast<hours>(span).count()) + " h";
}

}  // namespace

void link_failure_log::unreached(std::uint32_t peer, const peer_address& at, const std::string& why,
                                 instant now) {
  const auto since = outages_[peer].failed(why, now);
  if (!since) return;
  const auto repeated = *since < outage_log::pause_min ? std::string{} : ", for " + length_text(*since);
  spdlog::warn("connector: cannot reach n{} at {}: {}{}; trying on", peer, to_string(at), why, repeated);
}

void link_failure_log::unheard(std::uint32_t peer, const peer_address& at, instant now) {
  if (outages_[peer].failed("unheard", now))
    spdlog::warn(
        "connector: n{} at {} has not connected; it has the higher number, so it dials this node: see "
        "whether it "
        "runs, and what its log says; waiting on",
        peer, to_string(at));
}

void link_failure_log::reached(std::uint32_t peer, const peer_address& at, instant now) {
  if (const auto lasted = outages_[peer].worked(now))
    spdlog::info("connector: n{} at {} is reached now, after {}", peer, to_string(at), length_text(*lasted));
}

void link_failure_log::refused(const std::string& why, instant now) {
  if (refusals_.note(why, now)) spdlog::error("connector: refused a hello: {}", why);
}

}  // namespace bulwark
