// SPDX-License-Identifier: BSD-3-Clause
#include "published_link.hpp"

#include <map>

#include "bulwark/actors/link_backlog.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/simulated_process.hpp"

namespace bulwark {

namespace {

struct published_links {
  std::mutex mutex;
  std::map<std::pair<std::uint32_t, std::uint32_t>, published_link> by_ends;
};

}  // namespace

published_link& published_link::of(std::uint32_t node, std::uint32_t peer) {
  auto& links = process_local<published_links>();
  const std::lock_guard guard{links.mutex};
  return links.by_ends[{node, peer}];
}

void published_link::set_pacer(const std::shared_ptr<frame_pacer>& pacer) {
  const std::lock_guard guard{mutex_};
  pacer_ = pacer;
}

std::shared_ptr<frame_pacer> published_link::pacer() const {
  const std::lock_guard guard{mutex_};
  return pacer_.lock();
}

bool link_admits_request(std::uint32_t node, std::uint32_t peer) {
  const auto pacer = published_link::of(node, peer).pacer();
  return !pacer || pacer->admits_request(process_shedding().queue_time, steady_now());
}

bool has_incoming_backlog(std::uint32_t node, std::uint32_t peer) {
  const auto pacer = published_link::of(node, peer).pacer();
  return pacer && pacer->has_incoming_backlog(steady_now());
}

bool is_link_silent(std::uint32_t node, std::uint32_t peer) {
  return published_link::of(node, peer).is_silent;
}

}  // namespace bulwark
