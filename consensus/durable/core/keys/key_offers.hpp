// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <vector>

#include "key_locks.hpp"
#include "row_reads.hpp"

namespace bulwark::consensus::keys {

class offer_slot {
 public:
  [[nodiscard]] bool is_open() const { return state_ != nullptr; }

 private:
  friend class key_offers;

  struct state {
    std::uint64_t attempt;
    offered_record after;
    instant since, deadline;
    bool is_revoked = false;
  };

  std::unique_ptr<state> state_;
};

/// Owns the offers with which transactions commit in one phase; see commit_offer.
///
///     held --offer--> open --committed, withdraw or prepare--> closed
///                       \--timeout--> revoked --the guard is renewed--> closed, and the key is loaded again
///
/// Invariants: (1) The table has a key's record when its offer opens, and the host does not change it until
///                 the offer closes.
///             (2) An offer closes only when the host knows whether its commit is applied, or that it never
///                 will be from now on.
class key_offers {
 public:
  key_offers(const host_context& context, save_queue& saves, key_actors& actors, key_locks& locks,
             key_wakeups& wakeups, row_reads& reads)
      : context_{context}, saves_{saves}, actors_{actors}, locks_{locks}, wakeups_{wakeups}, reads_{reads} {}

  /// Returns nothing for a request that key_locks or the handler must answer.
  /// @pre If the request makes_offer(), the key is saved.
  [[nodiscard]] std::optional<key_reply> run(key_activation& activation, const key_request& request);
  /// Revokes the offer if it has lasted for too long. @pre The key has one.
  void attend(key_activation& activation, bool is_moving);

  [[nodiscard]] bool needs_exchange() const { return !revoked_.empty(); }
  void fill(exchange& command);
  void settle(const view& reply);

 private:
  [[nodiscard]] key_reply offer_key(key_activation& activation, const lock_operation& operation);
  [[nodiscard]] key_reply offer_name(key_activation& activation, const name_offer& request, instant deadline);
  [[nodiscard]] key_reply open(key_activation& activation, std::uint64_t attempt, kept_key after,
                               instant deadline);
  /// Takes a step for a key with an offer.
  [[nodiscard]] std::optional<key_reply> close(key_activation& activation, const lock_operation& operation);
  void revoke(key_activation& activation);

  const host_context& context_;
  save_queue& saves_;
  key_actors& actors_;
  key_locks& locks_;
  key_wakeups& wakeups_;
  row_reads& reads_;
  std::vector<key_activation*> revoked_, in_flight_;
};

}  // namespace bulwark::consensus::keys
