// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "core/data/collection_rules.hpp"
#include "save_queue.hpp"

namespace bulwark::consensus::keys {

class upkeep_slot {
  friend class key_upkeep;

  std::uint64_t request_ = 0;   ///< This timer has had its read.
  std::uint64_t question_ = 0;  ///< This is 0 unless the read is in flight.
};

/// Erases the elements of retired collections, and those beyond a retention. Each timer of the key erases one
/// page, so other requests get their turns in between. No actor starts for that.
///
/// Invariant: The key runs no turn between the read of a page and its erasure.
class key_upkeep {
 public:
  key_upkeep(const host_context& context, save_queue& saves) : context_{context}, saves_{saves} {}

  [[nodiscard]] collection_clock clock() const;

  /// Returns whether the timer must stay at the front of the key's queue.
  [[nodiscard]] bool is_busy(key_activation& activation, const key_request& timer);
  /// Takes the result of host_effects::read_elements(), and ignores one for another question.
  void on_elements(key_activation& activation, std::uint64_t question,
                   const std::optional<key_data::element_page>& page);

 private:
  [[nodiscard]] std::int64_t expiry_time_ms() const;

  const host_context& context_;
  save_queue& saves_;
};

}  // namespace bulwark::consensus::keys
