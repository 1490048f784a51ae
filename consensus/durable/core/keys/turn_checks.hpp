// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "core/data/collection_rules.hpp"
#include "key_claims.hpp"
#include "turn_result.hpp"

namespace bulwark::consensus::keys {

/// Has the result of a handler, and what the host has read in order to commit it.
struct checked_turn {
  turn_result result;
  element_sizes sizes{};
};

class check_slot {
  friend class turn_checks;

  struct state {
    checked_turn turn;
    std::uint64_t request = 0;
    instant deadline{};
    key_data::read_elements query{};
    std::uint64_t question = 0;  ///< This is 0 unless the query is in flight.
    bool has_failed = false;
  };

  std::unique_ptr<state> state_;
};

/// Holds the turns whose handlers have finished, but whose changes depend on rows that the host must read
/// first: the owners of unique values, and the sizes of replaced elements. Their actors stay busy meanwhile.
class turn_checks {
 public:
  turn_checks(const host_context& context, save_queue& saves, key_claims& claims, key_wakeups& wakeups)
      : context_{context}, saves_{saves}, claims_{claims}, wakeups_{wakeups} {}

  /// Returns false for most services, whose turns can be committed as they are.
  [[nodiscard]] bool are_needed(const turn_result& result) const;
  /// @pre The key's actor is busy.
  void begin(key_activation& activation, turn_result result) const;
  /// Returns whether a turn is being checked. It forgets one that has been aborted.
  [[nodiscard]] static bool has_turn(key_activation& activation);
  /// Takes the next step. @pre has_turn()
  [[nodiscard]] check_result advance(key_activation& activation);
  /// Ends the checks. @pre has_turn()
  [[nodiscard]] static checked_turn take(key_activation& activation);

  /// Takes the result of host_effects::read_elements(), and ignores one for another question.
  static void on_elements(key_activation& activation, std::uint64_t question,
                          const std::optional<key_data::element_page>& page);

 private:
  /// Returns whether all sizes are known.
  [[nodiscard]] bool read_sizes(key_activation& activation);
  [[nodiscard]] std::string check_index_limits(const key_activation& activation,
                                               const std::vector<index_problem>& problems) const;

  const host_context& context_;
  save_queue& saves_;
  key_claims& claims_;
  key_wakeups& wakeups_;
};

}  // namespace bulwark::consensus::keys
