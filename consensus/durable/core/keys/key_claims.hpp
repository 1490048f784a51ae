// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <set>
#include "key_wakeups.hpp"
#include "save_queue.hpp"

namespace bulwark::consensus::keys {

/// Says whether a turn may be committed.
struct check_result {
  bool is_waiting = false;
  std::optional<host_error> error{};
};

class claim_slot {
  friend class key_claims;

  struct state {
    std::vector<std::string> granted;  ///< A transaction keeps these from call to call.
    std::vector<std::string> wanted{};
    bool yields = false;  ///< A lower key wants one of the values too, or an index may be incomplete.
    std::optional<std::uint32_t> taken_in{};
    std::uint64_t question = 0;
    std::uint32_t retries = 0;
  };

  std::unique_ptr<state> state_;  ///< Most keys never need it.
};

/// Gives each value of a unique index to one key, although every partition indexes only its own keys.
///
/// A key first saves a claim, which is an entry of the index, and then searches all partitions for the value.
/// Of two keys that do so, at least one sees the other. The higher key then withdraws its claim and waits,
/// while the lower one keeps it and waits (the one-bit algorithm of Burns and Lamport).
///
/// Invariant: A state gets a unique value only if the key has had an entry for it ever since before a search
///            of the complete index that found no other key.
class key_claims {
 public:
  key_claims(const host_context& context, save_queue& saves, key_wakeups& wakeups)
      : context_{context}, saves_{saves}, wakeups_{wakeups} {}

  /// Takes the next step towards the values of the state that the key's turn has produced.
  /// `unique_entries` are those of that state in the table's indexes. They may be left out if it is
  /// unchanged.
  [[nodiscard]] check_result check(key_activation& activation, const packed& state,
                                   std::vector<std::string> unique_entries);
  /// Takes the result of host_effects::find_owners().
  void on_owners_found(key_activation& activation, std::uint64_t question,
                       const std::optional<key_data::found_entries>& found);
  /// Gives up the claims that no transaction needs. @pre No turn of the key is being checked.
  void withdraw(key_activation& activation);

 private:
  [[nodiscard]] static std::vector<std::string> new_entries(const record_indexer& indexer,
                                                            const key_activation& activation,
                                                            std::vector<std::string> entries);
  [[nodiscard]] check_result check_own_indexes(key_activation& activation, const packed& state);
  static void forget_lost_grants(key_activation& activation);
  void store_claims(key_activation& activation, std::vector<std::string> claims);

  const host_context& context_;
  save_queue& saves_;
  key_wakeups& wakeups_;
  /// A claim would hold up the builder, so a key only searches until its indexes have been seen complete.
  std::set<std::uint32_t> complete_indexes_;
  std::uint64_t last_question_ = 0;
};

}  // namespace bulwark::consensus::keys
