// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <utility>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/topic_messages.hpp"

namespace bulwark::consensus::topics {

/// Decides which messages a broker delivers, and when it must tell its subscribers that they may have missed
/// some. It is deterministic and not thread-safe.
class topic_receiver {
 public:
  static constexpr duration silence_timeout = std::chrono::seconds{2};

  /// Removes the messages that must not be delivered. Returns true if messages before this batch may be
  /// missing.
  [[nodiscard]] bool accept(topic_batch& batch, instant now);

  /// Returns true if a broker has restarted, or has been silent for another timeout. Call it several times a
  /// second.
  [[nodiscard]] bool check_peers(const broker_list& brokers, instant now);

  /// Returns false if the message of a key was already delivered, or a later one of that key. It remembers at
  /// least the last 32 768 pairs of key and topic.
  [[nodiscard]] bool is_new(const publication& message);

 private:
  struct stream {
    instant heard_at{};
    std::uint64_t token = 0, epoch = 0, offset = 0, timeouts = 0;
    bool has_ended = false;
  };
  using position_table = std::map<std::pair<std::string, std::string>, keys::outbox_position>;

  std::map<std::string, stream> streams_;
  position_table recent_positions_, older_positions_;
};

}  // namespace bulwark::consensus::topics
