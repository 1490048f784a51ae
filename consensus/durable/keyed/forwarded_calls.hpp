// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <map>

#include "batch_messages.hpp"
#include "bulwark/actors/compact_messages.hpp"
#include "pending_request.hpp"

namespace bulwark::consensus::keys {

/// Owns the requests that a host has sent to other hosts. They travel as records in batches, or one by one if
/// the receiver runs another program or has to relay them.
///
/// Invariants: (1) Each request returns once.
///             (2) Requests to one receiver leave in their order.
class forwarded_calls {
 public:
  /// An error means that routing or transport has failed.
  using taker = std::function<void(pending_ptr, caf::expected<key_answer>)>;

  forwarded_calls(service_actor& host, std::uint32_t node, duration timeout, taker on_returned)
      : host_{host}, node_{node}, timeout_{timeout}, on_returned_{std::move(on_returned)} {}

  void send_alone(pending_ptr pending, const caf::actor& receiver);
  /// `partition` is the lowest shard of the key's partition, or 0 without partitions.
  void send(pending_ptr pending, const caf::actor& receiver, std::uint32_t partition);
  [[nodiscard]] bool needs_flush() const { return has_unsent_; }
  void flush();
  void take(const key_batches::answer_batch& batch);
  /// Returns the requests whose time is up, and those that went to a node which is lost.
  void tick(const std::function<bool(const pending_request&)>& is_lost);
  /// Fails all requests. This must be the last call.
  void abandon();

 private:
  using channel_id = std::pair<caf::actor_id, std::uint32_t>;

  struct channel {
    caf::actor receiver;
    instant used_at{}, next_greeting{};
    bool takes_batches = false;
    key_batches::call_batch unsent{};
    std::vector<std::uint64_t> numbers{};  ///< These calls are in `unsent`.
  };

  void send_batch(channel_id id, channel& way);
  void finish(std::uint64_t number, caf::expected<key_answer> reply);

  service_actor& host_;
  const std::uint32_t node_;
  const duration timeout_;
  const taker on_returned_;
  const std::uint64_t fingerprint_ = message_schemas_fingerprint();
  compact_messages codec_{host_.home_system()};
  std::map<channel_id, channel> channels_;
  std::map<std::uint64_t, pending_ptr> open_;
  std::uint64_t last_number_ = 0;
  instant next_sweep_{};
  bool has_unsent_ = false;
};

}  // namespace bulwark::consensus::keys
