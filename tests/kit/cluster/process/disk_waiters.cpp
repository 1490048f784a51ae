// SPDX-License-Identifier: BSD-3-Clause
#include "disk_waiters.hpp"

#include <string_view>

namespace bulwark::testkit::detail {

namespace {

constexpr duration permission_length = std::chrono::milliseconds{20};

bool writes_to_disk(const caf::scheduled_actor& actor) {
  const std::string_view name = actor.name();
  return name == "bulwark.log" || name == "bulwark.snapshot";
}

}  // namespace

bool disk_waiters::hold(caf::resumable* job, const caf::scheduled_actor& actor) {
  if (disk_.wait_time() == duration::zero() || !writes_to_disk(actor)) return false;
  std::erase_if(permissions_, [this](const auto& entry) {
    return entry.second.syncs != disk_.syncs() || entry.second.until < world_.now();
  });
  if (permissions_.contains(actor.id())) return false;
  waiting_.push_back({job, actor.id(), world_.now()});
  return true;
}

duration disk_waiters::next_release() const {
  return waiting_.empty() ? duration::max() : waiting_.front().since + disk_.wait_time();
}

void disk_waiters::release_due(std::deque<caf::resumable*>& jobs) {
  if (next_release() > world_.now()) return;
  const auto first = waiting_.front();
  waiting_.pop_front();
  disk_.end_wait();
  permissions_[first.actor] = {disk_.syncs(), world_.now() + permission_length};
  jobs.push_back(first.job);
}

void disk_waiters::release_all(std::deque<caf::resumable*>& jobs) {
  for (const auto& held : std::exchange(waiting_, {})) jobs.push_back(held.job);
}

}  // namespace bulwark::testkit::detail
