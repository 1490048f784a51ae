// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/event_based_actor.hpp>
#include <caf/response_promise.hpp>
#include <caf/sec.hpp>
#include <memory>
#include <utility>

#include "bulwark/actors/service_actor.hpp"

namespace bulwark {

/// A promise to answer the current request later, which cannot be forgotten: if the last copy goes away
/// unfulfilled, because the actor crashed or a path forgot it, the requester gets
/// `sec::request_receiver_down` at once. A plain caf::response_promise that is dropped leaves its requester
/// waiting. If its actor is a service_actor that is abandoned, the requester gets `service_error::hung`.
///
/// Keep it where it ends with the actor: in its handlers or the state of a caf::stateful_actor. A member of a
/// class that is an actor itself lives on, as the promise keeps that actor: clear such members in on_exit(),
/// else the requester waits for ever. Copies share the promise; the first delivery counts, later ones do
/// nothing. To be used within its actor. Return `promise.later()` from the handler.
class reply_promise {
 public:
  explicit reply_promise(caf::event_based_actor* self) : shared_{std::make_shared<state>(*self)} {}

  template <class... Values>
  void deliver(Values&&... values) {
    if (shared_->promise.pending()) shared_->take().deliver(std::forward<Values>(values)...);
  }

  [[nodiscard]] bool pending() const { return shared_->promise.pending(); }

  /// What a message handler returns: "the answer comes later".
  [[nodiscard]] static caf::delegated<caf::message> later() { return {}; }

 private:
  struct state {
    explicit state(caf::event_based_actor& self) : promise{self.make_response_promise()} {
      if (promise.source() && promise.id().is_request()) noted_by = dynamic_cast<service_actor*>(&self);
      if (noted_by) note = noted_by->handler_watch().note_promise({promise.source(), promise.id()});
    }
    state(const state&) = delete;
    state& operator=(const state&) = delete;
    ~state() {
      if (promise.pending()) take().deliver(caf::make_error(caf::sec::request_receiver_down));
    }

    caf::response_promise take() {
      if (noted_by) noted_by->handler_watch().forget_promise(note);
      return std::exchange(promise, {});
    }

    caf::response_promise promise;
    service_actor* noted_by = nullptr;  ///< kept alive by the promise
    watched_handler::promise_note note;
  };

  std::shared_ptr<state> shared_;
};

}  // namespace bulwark
