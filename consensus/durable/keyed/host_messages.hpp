// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_addr.hpp>
#include <caf/all.hpp>
#include <functional>

#include "core/keys/turn_result.hpp"

namespace bulwark::consensus::keys {

/// A keyed actor has one of these while it handles a message, and so gets the answer to its turn without a
/// message.
struct answer_catcher {
  static inline thread_local answer_catcher* current = nullptr;

  answer_catcher(const caf::actor_addr& own_host, std::uint64_t own_turn) : host{own_host}, turn{own_turn} {}
  answer_catcher(const answer_catcher&) = delete;
  answer_catcher& operator=(const answer_catcher&) = delete;
  ~answer_catcher() { current = outer; }

  answer_catcher* const outer = std::exchange(current, this);
  const caf::actor_addr& host;
  std::uint64_t turn;
  std::optional<caf::message> answer{};
};

/// Brings the host an answer that was given outside the key's actor.
struct delegated_answer {
  std::uint64_t turn;
  caf::message answer;
};

/// Returns a keyed actor's reply to that actor, which then sends a turn_report.
struct turn_over {
  caf::message answer;
};

/// Reports the reply and the changes of a keyed actor to its host.
struct turn_report {
  std::string key;
  caf::message answer;
  turn_result result;  ///< Its state is in the actor's own form, and its outcome and reply are not set.
};

/// Notifies the host that the actor of a key has exited.
struct key_ended {
  std::string key;
  caf::actor_id actor;
  caf::error reason;
};

/// Brings a collection_lookup from a key's actor to its own host.
struct collection_request {
  using answer = visible_collection;
  std::string key;
  std::string name;
};

/// The host sends this to itself, so that all messages already in its mailbox go into its batches.
struct batches_due {};

/// Makes the host run a function in a turn of its own.
struct host_task {
  std::function<void()> run;
};

}  // namespace bulwark::consensus::keys

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::turn_over)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::turn_report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::key_ended)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::host_task)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::delegated_answer)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::batches_due)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::collection_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::visible_collection)
