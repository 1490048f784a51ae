// SPDX-License-Identifier: BSD-3-Clause
#include "timer_floors.hpp"

#include <utility>

namespace bulwark::consensus::keys {

namespace {

void lower_to(timer_floors::bound& known, const std::string& entry) {
  if (!known || entry < *known) known = entry;
}

}  // namespace

void timer_floors::on_added(list_id id, const std::string& entry) {
  const std::lock_guard guard{mutex_};
  ++additions_;
  auto& list = lists_[id];
  lower_to(list.floor, entry);
  lower_to(list.lowest_since_mark, entry);
}

std::uint64_t timer_floors::additions() const {
  const std::lock_guard guard{mutex_};
  return additions_;
}

timer_floors::bound timer_floors::floor(list_id id) const {
  const std::lock_guard guard{mutex_};
  const auto list = lists_.find(id);
  return list == lists_.end() ? bound{""} : list->second.floor;
}

void timer_floors::on_searched(list_id id, const bound& first, std::uint64_t seen_additions) {
  const std::lock_guard guard{mutex_};
  auto& list = lists_[id];
  // Each timer must either be in the view, or have been added since the mark.
  if (seen_additions < list.mark) return;
  list.floor = std::exchange(list.lowest_since_mark, std::nullopt);
  if (first) lower_to(list.floor, *first);
  list.mark = additions_;
}

}  // namespace bulwark::consensus::keys
