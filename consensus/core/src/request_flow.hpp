// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>

#include "bulwark/actors/core/admission_control.hpp"
#include "bulwark/actors/core/send_window.hpp"
#include "bulwark/consensus/core/replica.hpp"

namespace bulwark::consensus {

/// Decides which requests a replica admits, and how many of its writes may be at the leader.
///
/// The other writes wait at their own node. There they can still fail as certainly not done, and the leader's
/// queue stays so short that lease renewals and commits get through.
class request_flow {
 public:
  /// Remembers the moment at which a write left for the leader.
  struct departure {
    instant at;
    std::size_t in_flight;
  };

  explicit request_flow(const replica_options& options);

  /// Counts the request if it is admitted.
  [[nodiscard]] bool admit(const client_request& request, instant now);
  /// Ends an admitted request. Only one that `is_done` shows what the group can do.
  void finish(request_kind kind, std::size_t payload_bytes, bool is_done, instant now);

  [[nodiscard]] bool may_send_write(instant now) const { return in_flight_ < window_.bytes(now); }
  [[nodiscard]] departure on_write_sent(std::size_t payload_bytes, instant now);
  /// The write is answered, or has been given back.
  void on_write_returned(const departure& sent, std::size_t payload_bytes, bool is_done, instant now);

 private:
  /// Reads and writes wait for different things, so each kind has its own queue.
  struct queue {
    std::size_t requests = 0;
    std::size_t weight = 0;
    admission_control admission;
  };

  [[nodiscard]] queue& queue_of(request_kind kind) { return kind == request_kind::write ? writes_ : reads_; }
  [[nodiscard]] std::size_t weight_of(std::size_t payload_bytes) const;

  const replica_options& options_;
  queue writes_, reads_;
  std::size_t open_bytes_ = 0;
  send_window window_;
  std::size_t in_flight_ = 0;
};

}  // namespace bulwark::consensus
