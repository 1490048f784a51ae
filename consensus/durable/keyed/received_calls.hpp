// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <list>
#include <memory>
#include <vector>

#include "batch_messages.hpp"
#include "bulwark/actors/compact_messages.hpp"
#include "pending_request.hpp"

namespace bulwark::consensus::keys {

/// Unpacks the batches that other hosts have sent, and owns their answers until they leave.
///
/// Invariant: No answer waits for another call.
class received_calls {
 public:
  explicit received_calls(service_actor& host) : host_{host} {}

  /// `request` has the sender and the ID of the batch. Each result must be answered while this object exists.
  [[nodiscard]] std::vector<pending_ptr> unpack(letter request, const key_batches::call_batch& batch);
  void answer(received_batch& batch, std::uint64_t number, const key_answer& reply, bool is_refusal);
  [[nodiscard]] bool needs_flush() const { return has_unsent_; }
  void flush();

 private:
  friend struct received_batch;

  struct sending_host {
    caf::actor handle;
    instant used_at{};
    std::size_t open_batches = 0;
    bool is_local = false;
    key_batches::answer_batch unsent{};
    std::vector<letter> finished{};
  };

  static void send_answers(sending_host& sender);

  service_actor& host_;
  const std::uint64_t fingerprint_ = message_schemas_fingerprint();
  compact_messages codec_{host_.home_system()};
  /// An entry outlasts its batches, because CAF exchanges messages for each new handle of a remote actor.
  std::list<sending_host> senders_;
  bool has_unsent_ = false;
};

struct received_batch {
  received_calls& owner;
  received_calls::sending_host& sender;
  letter request;
  instant arrival;
  std::size_t unanswered = 0;
};

}  // namespace bulwark::consensus::keys
