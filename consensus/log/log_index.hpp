// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "bulwark/consensus/core/ids.hpp"
#include "bulwark/consensus/log_store.hpp"

namespace bulwark::consensus {

/// Where an accepted record lies: segment number, offset of the encoded record in the file, and its size.
struct record_location {
  std::uint32_t segment = 0;
  std::uint32_t offset = 0;
  std::uint32_t size = 0;  ///< 0 if there is none
};

/// What a log knows of one group in memory: the last promise, the chosen watermark, and where the latest
/// value of each slot lies. Slots are kept in pages of 128, so that dense logs take 12 B a slot and a wild
/// slot number costs one page.
class group_index {
 public:
  ballot promised;
  slot chosen{};
  std::uint64_t retained_bytes = 0;  ///< See log_store::retain().
  archive_hold hold;

  void put(slot at, record_location where) {
    if (at <= kept_) return;
    auto& page = pages_[number(at) / page_slots];
    if (!page) page = std::make_unique<page_type>();
    auto& latest = (*page)[number(at) % page_slots];
    forget(latest);
    latest = where;
    bytes_in_[where.segment] += where.size;
  }

  /// The log begins behind this slot.
  [[nodiscard]] slot kept() const { return kept_; }
  /// Forgets all slots up to this one.
  void forget_up_to(slot kept) {
    kept_ = std::max(kept_, kept);
    auto page = pages_.begin();
    while (page != pages_.end() && page->first < number(kept_) / page_slots) {
      for (auto& where : *page->second) forget(where);
      page = pages_.erase(page);
    }
    // The page that the slot stands in may hold later ones.
    if (page != pages_.end() && page->first == number(kept_) / page_slots)
      for (std::uint64_t i = 0; i <= number(kept_) % page_slots; ++i) forget((*page->second)[i]);
  }
  /// By segment, ascending: the size of what it holds of this group, for those that hold something.
  [[nodiscard]] const std::map<std::uint32_t, std::uint64_t>& bytes_in() const { return bytes_in_; }

  [[nodiscard]] bool is_retained() const { return fits_into(retained_bytes); }
  /// Returns how far the log may be truncated, if the snapshots allow that up to `wanted`.
  [[nodiscard]] slot truncation_limit(slot wanted) const {
    return fits_into(hold.bytes_max) ? std::min(wanted, hold.archived) : wanted;
  }

  /// None if nothing was accepted in the slot.
  [[nodiscard]] std::optional<record_location> find(slot at) const {
    const auto page = pages_.find(number(at) / page_slots);
    if (page == pages_.end()) return std::nullopt;
    const auto& where = (*page->second)[number(at) % page_slots];
    return where.size == 0 ? std::nullopt : std::optional{where};
  }

  /// Visits all slots behind `behind` that hold something, ascending.
  template <class Visitor>
  void for_each_behind(slot behind, Visitor&& visit) const {
    for (auto page = pages_.lower_bound(number(behind) / page_slots); page != pages_.end(); ++page)
      for (std::uint64_t i = 0; i < page_slots; ++i) {
        const slot at{page->first * page_slots + i};
        if (at > behind && (*page->second)[i].size != 0) visit(at, (*page->second)[i]);
      }
  }

 private:
  [[nodiscard]] bool fits_into(std::uint64_t bytes_max) const {
    std::uint64_t total = 0;
    for (const auto& [segment, size] : bytes_in_) total += size;
    return total > 0 && total <= bytes_max;
  }

  static constexpr std::uint64_t page_slots = 128;
  using page_type = std::array<record_location, page_slots>;

  void forget(record_location& where) {
    if (where.size == 0) return;
    const auto segment = bytes_in_.find(where.segment);
    segment->second -= where.size;
    if (segment->second == 0) bytes_in_.erase(segment);
    where = {};
  }

  std::map<std::uint64_t, std::unique_ptr<page_type>> pages_;
  std::map<std::uint32_t, std::uint64_t> bytes_in_;
  slot kept_{};
};

using log_index = std::map<group_id, group_index>;

}  // namespace bulwark::consensus
