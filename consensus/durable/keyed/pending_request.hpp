// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "bulwark/actors/relay.hpp"
#include "bulwark/actors/request_context.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "request_lookups.hpp"
#include "request_timeline.hpp"

namespace bulwark::consensus::keys {

/// Tracks a message for a key from its arrival at a host until it is answered.
struct pending_request {
  std::string key;
  letter envelope{};
  instant start_by{};  ///< The request expires unless its turn begins by then.
  bool is_forwarded = false;
  bool is_reminder = false;
  std::shared_ptr<const void> quota{};          ///< Counts the request towards the node's limit.
  request_context_ptr above{};                  ///< The sender's context, which may be null.
  request_context_registration registration{};  ///< Registers the handler's context during the turn.
  key_control::turn_id caller{};                ///< The keyed handler that waits for the answer, if any.
  std::uint64_t number = 0;  ///< Identifies the request and its turn, once it has reached the key's host.
  instant next_probe{};
  std::shared_ptr<request_lookups::slot> request{};  ///< This is null without an idempotency key.
  std::optional<instant> watch_until{};  ///< This is set once a when_finished request has started to wait.
  request_timeline timeline{};
  bool may_relay = false;                     ///< See key_call::may_relay.
  bool is_new_work = false;                   ///< An overloaded host or key may refuse the request.
  instant worth_lock_until = instant::max();  ///< After this, an `acquire` has too little time left.
  std::shared_ptr<const void> isolation{};    ///< This is set if the request is a suspect.
  std::uint32_t returns = 0;                  ///< Other hosts have sent the request back this often.

  /// Returns the content if it has this type, and otherwise null.
  template <class T>
  [[nodiscard]] const T* as() const {
    return envelope.content.match_elements<T>() ? &envelope.content.get_as<T>(0) : nullptr;
  }
  /// The steps that follow `acquire` overtake the requests that wait for the lock.
  [[nodiscard]] bool passes_lock() const;

  /// Returns whether this is an `acquire` that must not wait.
  [[nodiscard]] bool needs_free_key() const;

  /// Returns null if the request has no idempotency key.
  [[nodiscard]] const once::named_call* named_call() const;
  /// Unwraps a suspect_call, and makes it the one suspect of the process. Returns false if there is another.
  [[nodiscard]] bool isolate_if_suspect(const node_context& node);

  void fail(caf::error cause) const { answer(caf::make_message(std::move(cause))); }
  void answer(caf::message reply) const;
  /// Replies with an unwrapped error, so that a host that forwarded the request can try another node.
  void refuse(caf::error cause) const {
    timeline.finish();
    answer_letter(envelope, caf::make_message(std::move(cause)));
  }
};

}  // namespace bulwark::consensus::keys
