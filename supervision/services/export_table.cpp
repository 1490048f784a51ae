// SPDX-License-Identifier: BSD-3-Clause
#include "export_table.hpp"

#include <algorithm>
#include <utility>
#include <variant>

#include "bulwark/actors/service_fence.hpp"
#include "bulwark/actors/spdlog.hpp"

namespace bulwark {

std::vector<fencing::effect> export_table::step(const fencing::event& event, instant now,
                                                const node_life& self, const membership_group* group) {
  std::vector<fencing::effect> effects;
  if (!closed_) core_.step(event, self, group, now, effects);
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
    const auto [number, reason] = std::get<fencing::fence_off>(effect);
    const auto level = reason == fence_reason::given_up ? spdlog::level::debug : spdlog::level::warn;
    if (const auto entry = fence_off(number); entry.fence)
      spdlog::log(level, "services: {} as of {} is fenced off: {}", entry.name, to_string(entry.life),
                  to_string(reason));
  }
}

void export_table::ended(const caf::actor_addr& actor) {
  exported last;
  const std::lock_guard guard{mutex_};
  const auto found =
      std::ranges::find_if(open_, [&](const auto& entry) { return entry.second.fence == actor; });
  if (found != open_.end()) last = take(found);
}

export_table::exported export_table::take(by_number::iterator position) {
  step(fencing::ended{position->second.name, position->first}, {});
  return std::move(open_.extract(position).mapped());
}

export_table::exported export_table::fence_off(std::uint64_t number) {
  exported entry;
  caf::actor oldest;
  {
    const std::lock_guard guard{mutex_};
    const auto found = open_.find(number);
    if (found == open_.end()) return entry;
    entry = take(found);
    fenced_.push_back(entry.fence);
    if (fenced_.size() > fenced_max_) {
      oldest = std::move(fenced_.front());
      fenced_.pop_front();
      refused_before_ += refused_by(oldest);
    }
  }
  bulwark::fence_off(entry.fence);
  if (oldest) end_fence(oldest);
  return entry;
}

void export_table::fence_off_all(const std::string& name) {
  std::unique_lock guard{mutex_};
  const auto open = open_;
  guard.unlock();
  for (const auto& [number, entry] : open)
    if (entry.name == name) fence_off(number);
}

std::vector<caf::actor> export_table::all() const {
  const std::lock_guard guard{mutex_};
  std::vector<caf::actor> fences;
  fences.reserve(open_.size());
  for (const auto& [number, entry] : open_) fences.push_back(entry.fence);
  return fences;
}

std::uint64_t export_table::refused() const {
  const std::lock_guard guard{mutex_};
  auto total = refused_before_;
  for (const auto& fence : fenced_) total += refused_by(fence);
  return total;
}

void export_table::close() {
  by_number open;
  std::deque<caf::actor> fenced;
  {
    const std::lock_guard guard{mutex_};
    closed_ = true;
    open.swap(open_);
    fenced.swap(fenced_);
    for (const auto& fence : fenced) refused_before_ += refused_by(fence);
  }
  for (const auto& [number, entry] : open) end_fence(entry.fence);
  for (const auto& fence : fenced) end_fence(fence);
}

}  // namespace bulwark
