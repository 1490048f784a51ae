// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <utility>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/topic_messages.hpp"

namespace bulwark::consensus::topics {

/// Decides what a broker sends to the other brokers. It is deterministic and not thread-safe.
///
/// Each peer has at most one batch in flight. A peer that fails to confirm a batch is skipped until it
/// confirms a heartbeat, so it delays the publishers only once.
class topic_sender {
 public:
  static constexpr duration heartbeat_interval = std::chrono::milliseconds{500};
  static constexpr std::size_t backlog_bytes_max = 16u << 20;

  topic_sender(std::string origin, std::uint64_t epoch) : origin_{std::move(origin)}, epoch_{epoch} {}

  void set_peers(const broker_list& brokers);

  [[nodiscard]] bool is_full() const { return backlog_bytes_ >= backlog_bytes_max; }
  void add(const publication& message);
  /// Declares that add() will not be called again.
  void close() { is_closed_ = true; }

  /// Returns the batches to send, with their receivers. Each needs one call of on_reply().
  [[nodiscard]] std::vector<std::pair<std::string, topic_batch>> take_batches(instant now);
  void on_reply(const std::string& name, bool is_confirmed);

  /// Removes the oldest messages that no peer is waited for. For each, it returns whether a majority of the
  /// brokers has it.
  [[nodiscard]] std::vector<bool> take_settled();

 private:
  struct peer {
    std::uint64_t confirmed = 0, sent = 0;  ///< These are offsets.
    std::uint64_t timeouts = 0;
    instant heartbeat_due{};
    bool is_in_flight = false;
    bool is_skipped = false;
    bool knows_end = false;
  };

  const std::string origin_;
  const std::uint64_t epoch_;
  std::map<std::string, peer> peers_;
  std::deque<publication> backlog_;
  std::size_t backlog_bytes_ = 0;
  std::uint64_t settled_ = 0;  ///< The offset of the backlog.
  bool is_closed_ = false;
};

}  // namespace bulwark::consensus::topics
