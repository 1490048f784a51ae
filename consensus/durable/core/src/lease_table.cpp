// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/lease_table.hpp"

#include <algorithm>
#include <utility>

namespace bulwark::consensus {

exchange_is lease_table::admit(const holder& sender) {
  const auto known = holders.find(sender.id);
  const auto last = known == holders.end() ? 0 : known->second.turn;
  if (sender.id == 0 || sender.turn == 0) return exchange_is::outdated;
  if (sender.turn == last) return exchange_is::repeated;
  if (sender.turn != last + 1) return exchange_is::outdated;
  holders[sender.id] = sender;
  return exchange_is::fresh;
}

bool lease_table::dismiss(const holder& silent) {
  const auto known = holders.find(silent.id);
  if (known == holders.end() || known->second != silent) return false;
  holders.erase(known);
  return true;
}

void silence_watch::saw(const std::vector<holder>& holders, instant now) {
  const auto gap = now - std::exchange(last_observed_at_, now);
  if (gap > holder_lease) watched_.clear();
  const auto passed = std::min<duration>(gap, 2 * holder_renewal);
  const auto before = std::exchange(watched_, {});
  for (const auto& current : holders) {
    const auto known = before.find(current.id);
    const bool is_same = known != before.end() && known->second.last_seen == current;
    watched_[current.id] = {current, is_same ? known->second.silent_for + passed : duration::zero()};
  }
}

std::vector<holder> silence_watch::silent() const {
  std::vector<holder> found;
  for (const auto& [id, entry] : watched_)
    if (entry.silent_for >= holder_silence) found.push_back(entry.last_seen);
  return found;
}

}  // namespace bulwark::consensus
