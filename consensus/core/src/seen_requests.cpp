// SPDX-License-Identifier: BSD-3-Clause
#include "seen_requests.hpp"

#include <algorithm>

namespace bulwark::consensus {

std::size_t seen_requests::index_of(const command& what) const {
  const auto found = std::find_if(lives_.begin(), lives_.end(), [&](const life& one) {
    return one.origin == what.origin && one.incarnation == what.incarnation;
  });
  return static_cast<std::size_t>(found - lives_.begin());
}

/// The oldest life that another of the same node has followed: one node that starts again and again must not
/// push out what another, which goes on, has sent.
void seen_requests::forget_one() {
  auto gone = lives_.begin();
  const auto is_followed = [&] {
    return std::any_of(gone + 1, lives_.end(), [&](const life& one) { return one.origin == gone->origin; });
  };
  while (gone != lives_.end() && !is_followed()) ++gone;
  lives_.erase(gone == lives_.end() ? lives_.begin() : gone);
}

bool seen_requests::contains(const command& what) const {
  const auto index = index_of(what);
  if (index == lives_.size()) return false;
  const auto& known = lives_[index];
  if (what.request > known.highest) return false;
  return known.highest - what.request >= window_ || known.bits[what.request % window_];
}

void seen_requests::insert(const command& what) {
  auto index = index_of(what);
  if (index == lives_.size()) {
    if (lives_.size() == lives_max) forget_one();
    index = lives_.size();
    lives_.push_back({what.origin, what.incarnation, what.request, std::vector<bool>(window_)});
  }
  auto& known = lives_[index];
  if (what.request > known.highest) {
    const auto steps = std::min<std::uint64_t>(what.request - known.highest, window_);
    for (std::uint64_t i = 0; i < steps; ++i) known.bits[(what.request - i) % window_] = false;
    known.highest = what.request;
  }
  known.bits[what.request % window_] = true;
}

void seen_requests::erase(const command& what) {
  const auto index = index_of(what);
  if (index == lives_.size()) return;
  auto& known = lives_[index];
  if (known.highest - what.request < window_) known.bits[what.request % window_] = false;
}

}  // namespace bulwark::consensus
