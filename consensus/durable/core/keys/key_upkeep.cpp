// SPDX-License-Identifier: BSD-3-Clause
#include "key_upkeep.hpp"

#include <algorithm>

#include "key_activation.hpp"

namespace bulwark::consensus::keys {

collection_clock key_upkeep::clock() const {
  return {context_.effects.time_of_day_ms(), [&saves = saves_] { return saves.next_serial(); }};
}

/// With the median of the hosts' clocks, a single wrong clock erases nothing early.
std::int64_t key_upkeep::expiry_time_ms() const {
  return std::min(context_.table.sent_ms, context_.table.clocks.requests_ms);
}

bool key_upkeep::is_busy(key_activation& activation, const key_request& timer) {
  auto& slot = activation.upkeep;
  if (slot.request_ == timer.number) return slot.question_ != 0;
  auto query = next_upkeep_query(activation.stored(), expiry_time_ms());
  if (!query) return false;
  if (!activation.record.is_saved()) return true;
  slot.request_ = timer.number;
  query->key = activation.key();
  context_.effects.read_elements(slot.question_ = saves_.next_serial(), *query, {});
  return true;
}

void key_upkeep::on_elements(key_activation& activation, std::uint64_t question,
                             const std::optional<key_data::element_page>& page) {
  auto& slot = activation.upkeep;
  if (slot.question_ != question) return;
  slot.question_ = 0;
  // After a failure, the next search for timers finds the key again.
  const auto& waiting = activation.queue.waiting();
  if (!page || page->collections.empty() || waiting.empty() || waiting.front()->number != slot.request_ ||
      !std::ranges::contains(activation.stored().extension().collections, page->collections.front()))
    return;
  auto stored = activation.stored();
  keep_up(stored, *page, expiry_time_ms());
  saves_.change(activation, std::move(stored));
}

}  // namespace bulwark::consensus::keys
