// SPDX-License-Identifier: BSD-3-Clause
#include "export_table.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "bulwark/actors/service_fence.hpp"
#include "bulwark/actors/spdlog.hpp"

namespace bulwark {

std::vector<fencing::effect> export_table::step(const fencing::event& what, instant now,
                                                const node_life& self, const membership_group* group) {
  std::vector<fencing::effect> effects;
  if (!closed_) core_.step(what, self, group, now, effects);
  return effects;
}

caf::actor export_table::show(const std::string& name, const caf::actor& service, const node_life& self,
                              const membership_group* group, instant now) {
  const std::lock_guard guard{mutex_};
  const auto effects = step(fencing::wanted{name, service.id()}, now, self, group);
  if (effects.empty()) return {};
  const auto [number, is_new] = std::get<fencing::show>(effects.front());
  if (is_new) open_.emplace(number, exported{name, make_service_fence(system_, service), self});
  return open_.at(number).fence;
}

void export_table::serves(const std::string& name, const caf::actor& service, instant now) {
  const std::lock_guard guard{mutex_};
  step(fencing::serves{name, service ? service.id() : caf::invalid_actor_id}, now);
}

void export_table::look(const node_life& self, const membership_group* group, instant now) {
  std::unique_lock guard{mutex_};
  const auto effects = step(fencing::looked{}, now, self, group);
  guard.unlock();
  for (const auto& effect : effects) {
    const auto [number, why] = std::get<fencing::fence_off>(effect);
    const auto level = why == fence_reason::given_up ? spdlog::level::debug : spdlog::level::warn;
    if (const auto one = fence_off(number); one.fence)
      spdlog::log(level, "services: {} as of {} is fenced off: {}", one.name, to_string(one.life),
                  to_string(why));
  }
}

void export_table::ended(const caf::actor_addr& who) {
  exported last;
  const std::lock_guard guard{mutex_};
  const auto found = std::ranges::find_if(open_, [&](const auto& one) { return one.second.fence == who; });
  if (found != open_.end()) last = take(found);
}

export_table::exported export_table::take(by_number::iterator which) {
  step(fencing::ended{which->second.name, which->first}, {});
  return std::move(open_.extract(which).mapped());
}

export_table::exported export_table::fence_off(std::uint64_t number) {
  exported one;
  caf::actor oldest;
  {
    const std::lock_guard guard{mutex_};
    const auto found = open_.find(number);
    if (found == open_.end()) return one;
    one = take(found);
    fenced_.push_back(one.fence);
    if (fenced_.size() > fenced_max_) {
      oldest = std::move(fenced_.front());
      fenced_.pop_front();
      refused_before_ += refused_by(oldest);
    }
  }
  bulwark::fence_off(one.fence);
  if (oldest) end_fence(oldest);
  return one;
}

void export_table::fence_off_all(const std::string& name) {
  std::unique_lock guard{mutex_};
  const auto open = open_;
  guard.unlock();
  for (const auto& [number, one] : open)
    if (one.name == name) fence_off(number);
}

std::vector<caf::actor> export_table::all() const {
  const std::lock_guard guard{mutex_};
  std::vector<caf::actor> fences;
  fences.reserve(open_.size());
  for (const auto& [number, one] : open_) fences.push_back(one.fence);
  return fences;
}

std::uint64_t export_table::refused() const {
  const std::lock_guard guard{mutex_};
  auto all = refused_before_;
  for (const auto& one : fenced_) all += refused_by(one);
  return all;
}

void export_table::close() {
  by_number open;
  std::deque<caf::actor> fenced;
  {
    const std::lock_guard guard{mutex_};
    closed_ = true;
    open.swap(open_);
    fenced.swap(fenced_);
    for (const auto& one : fenced) refused_before_ += refused_by(one);
  }
  for (const auto& [number, one] : open) end_fence(one.fence);
  for (const auto& one : fenced) end_fence(one);
}

}  // namespace bulwark
