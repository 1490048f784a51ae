// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <list>
#include <memory>
#include <optional>

#include "bulwark/actors/core/admission_control.hpp"
#include "host_context.hpp"

namespace bulwark::consensus::keys {

/// Owns the requests that wait for one key.
///
/// Invariants: (1) Requests that pass the lock come first. Otherwise messages keep their order.
///             (2) There is at most one reminder.
class request_queue {
 public:
  using requests = std::list<key_request_ptr>;

  /// Adds the request, or answers it if it would wait until it is too late. Returns null unless it is added.
  key_request* offer(key_request_ptr request, const host_context& context);
  /// Removes the first request. If that has waited for too long, it answers it and returns null.
  [[nodiscard]] key_request_ptr take_first(const host_context& context);
  void move_first_to_end() { waiting_.splice(waiting_.end(), waiting_, waiting_.begin()); }

  template <class Predicate>
  [[nodiscard]] requests take_if(const Predicate& matches) {
    requests taken;
    for (auto next = waiting_.begin(); next != waiting_.end();)
      if (const auto current = next++; matches(**current)) taken.push_back(take(current));
    return taken;
  }

  /// Sets a finish_watch aside, so that it delays no other request.
  void add_watcher(key_request_ptr request) { watchers_.push_back(std::move(request)); }
  /// Queues the watchers that wait until `time` at most. Returns the earliest time of the others.
  instant end_watches(instant time);

  [[nodiscard]] const requests& waiting() const { return waiting_; }
  [[nodiscard]] bool has_reminder() const { return has_reminder_; }
  [[nodiscard]] bool has_requests_or_watchers() const { return !waiting_.empty() || !watchers_.empty(); }

 private:
  [[nodiscard]] std::optional<host_error> check_length(const key_request& request,
                                                       const host_context& context);
  key_request_ptr take(requests::iterator position);

  requests waiting_, watchers_;
  std::unique_ptr<admission_control> admission_;  ///< This exists once many requests have waited.
  bool has_reminder_ = false;
};

}  // namespace bulwark::consensus::keys
