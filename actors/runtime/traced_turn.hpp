// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/request_context.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/tracing.hpp"

namespace bulwark {

/// Makes the trace of a request the current one while an actor handles it, and records how long the request
/// waited and ran.
class traced_turn {
 public:
  /// `request` may be null. The turn then has no trace, even if it runs inside the turn of another actor.
  traced_turn(const service_actor& actor, request_context_ptr request)
      : actor_{actor},
        request_{std::move(request)},
        scope_{request_ ? request_->trace : request_tracing::trace_context{}} {
    if (request_ && request_->trace && request_->sent_at != instant{}) began_ = steady_now();
  }
  traced_turn(const traced_turn&) = delete;
  traced_turn& operator=(const traced_turn&) = delete;

  ~traced_turn() {
    if (began_ == instant{}) return;
    request_tracing::record_phase(request_->trace, request_->sent_at, began_, "wait",
                                  "for the actor to become free");
    const request_tracing::span handling{request_->trace, began_};
    handling.end(handling.elapsed(), false, [this] {
      return request_tracing::span_text{"handle", "in " + actor_.label()};
    });
  }

 private:
  const service_actor& actor_;
  const request_context_ptr request_;
  const request_tracing::scope scope_;
  instant began_{};
};

}  // namespace bulwark
