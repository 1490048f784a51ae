// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>

#include "bulwark/actors/relay.hpp"
#include "bulwark/actors/request_context.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "core/keys/key_request.hpp"
#include "request_timeline.hpp"

namespace bulwark::consensus::keys {

class forward_limit;
struct received_batch;

[[nodiscard]] caf::error error_for(const host_error& error);

/// Tracks a message for a key from its arrival at a host until it is answered. It translates between CAF's
/// messages and the core's requests and replies.
struct pending_request final : key_request {
  pending_request() = default;
  pending_request(std::string receiver, letter message);

  /// Returns the content if it has this type, and otherwise null.
  template <class T>
  [[nodiscard]] const T* content_as() const {
    return envelope.content.match_elements<T>() ? &envelope.content.get_as<T>(0) : nullptr;
  }

  /// Completes `kind` on the key's own host. A suspect_call is unwrapped, and becomes the one suspect of the
  /// process. Returns false if there is another.
  [[nodiscard]] bool prepare_to_run(const node_context& node);
  /// Throws schema_error.
  [[nodiscard]] caf::message content_for_handler(caf::actor_system& system) const;
  [[nodiscard]] caf::message message_for(const key_reply& reply, caf::actor_system& system) const;

  void fail(caf::error cause) const { answer(caf::make_message(std::move(cause))); }
  void answer(caf::message reply) const;
  /// Replies with an unwrapped error, so that a host that forwarded the request can try another node.
  void refuse(caf::error cause) const;

  letter envelope;
  request_context_ptr above;          ///< The sender's context, which may be null.
  std::shared_ptr<const void> quota;  ///< Counts the request towards the node's limit.
  request_timeline timeline;

  bool is_forwarded = false;
  std::shared_ptr<received_batch> batch;  ///< If this is set, the answer goes there, and not to `envelope`.
  std::uint64_t number_in_batch = 0;
  bool may_relay = false;     ///< See key_call::may_relay.
  std::uint32_t returns = 0;  ///< Other hosts have sent the request back this often.

  /// Describes the way to another host, while the request is there.
  struct {
    std::uint32_t node = 0;
    bool is_relayed = false;
    forward_limit* limit = nullptr;
    instant began{};
  } trip;

  std::shared_ptr<const void> isolation;      ///< This is set if the request is a suspect.
  request_context_registration registration;  ///< Registers the handler's context during the turn.
  caf::message handler_answer;                ///< A handler_reply stands for this.
};
using pending_ptr = std::unique_ptr<pending_request>;

}  // namespace bulwark::consensus::keys
