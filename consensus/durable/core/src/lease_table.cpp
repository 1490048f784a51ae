// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/lease_table.hpp"

#include <algorithm>
#include <utility>

namespace bulwark::consensus {

exchange_is lease_table::admit(const holder& who) {
  const auto known = holders.find(who.id);
  const auto last = known == holders.end() ? 0 : known->second.turn;
  if (who.id == 0 || who.turn == 0) return exchange_is::outdated;
  if (who.turn == last) return exchange_is::repeated;
  if (who.turn != last + 1) return exchange_is::outdated;
  holders[who.id] = who;
  return exchange_is::fresh;
}

bool lease_table::dismiss(const holder& silent) {
  const auto known = holders.find(silent.id);
  if (known == holders.end() || known->second != silent) return false;
  holders.erase(known);
  return true;
}

void silence_watch::saw(const std::vector<holder>& all, instant now) {
  const auto gap = now - std::exchange(last_, now);
  if (gap > holder_lease) all_.clear();
  const auto passed = std::min<duration>(gap, 2 * holder_renewal);
  const auto before = std::exchange(all_, {});
  for (const auto& one : all) {
    const auto known = before.find(one.id);
    const bool is_same = known != before.end() && known->second.who == one;
    all_[one.id] = {one, is_same ? known->second.silent_for + passed : duration::zero()};
  }
}

std::vector<holder> silence_watch::silent() const {
  std::vector<holder> found;
  for (const auto& [id, one] : all_)
    if (one.silent_for >= holder_silence) found.push_back(one.who);
  return found;
}

}  // namespace bulwark::consensus
