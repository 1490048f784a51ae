// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <set>
#include <string>

#include "host_parts.hpp"

namespace bulwark::consensus::keys {

/// Decides what each key does next, and owns the keys that wait for the lease.
///
///     loading --> turn --> turn ... --> idle --> stopping --> removed
///
/// Invariant: A key is removed only when it has no actor, request, hold or unsaved change. An unfinished key
///            also stays, unless its shard is being released.
class key_scheduler {
 public:
  explicit key_scheduler(host_parts& host) : host_{host} {}

  /// Returns whether the request may run on this host.
  [[nodiscard]] bool accepts(const key_request& request) const;
  /// @pre accepts(request)
  void enqueue(key_request_ptr request);
  /// Loads the key unless it is active. @pre The host owns its shard.
  key_activation& activate(const std::string& key);

  /// Call this after anything has happened to the key. It may remove this key, but no other.
  void advance(key_activation& activation);
  void on_lease_renewed();

 private:
  /// Returns null if the request, which is queued, can run at once.
  [[nodiscard]] const char* reason_to_wait(const key_activation& activation,
                                           const key_request& request) const;
  void reroute_waiting(key_activation& activation);
  void attend(key_activation& activation, bool is_moving);
  /// Returns false if the key now waits for something other than a request, a lock or its outbox.
  bool run_waiting(key_activation& activation);

  host_parts& host_;
  std::set<std::string> awaiting_lease_;
  std::uint64_t last_request_number_ = host_.context.settings.first_number;
};

}  // namespace bulwark::consensus::keys
