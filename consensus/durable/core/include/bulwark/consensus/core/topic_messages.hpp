// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "bulwark/consensus/core/key_extension.hpp"

namespace bulwark::consensus::topics {

/// Maps the name of each other node's broker to its fencing token.
using broker_list = std::map<std::string, std::uint64_t>;

struct publication {
  std::string topic{};
  std::string type{};
  packed value{};  ///< See with_schema().
  /// A key's outbox may repeat a message, also through another node. These two fields reveal that.
  std::string sender{};
  keys::outbox_position position{};

  [[nodiscard]] std::size_t size() const noexcept {
    return 256 + topic.size() + type.size() + value.size() + sender.size();
  }
};

/// Asks a broker to publish all of these messages, or none.
struct publish_request {
  std::vector<publication> messages{};
};

/// Carries consecutive messages from one broker to another. An empty batch is a heartbeat.
struct topic_batch {
  std::string origin{};
  std::uint64_t epoch = 0;   ///< This differs for each start of a broker.
  std::uint64_t offset = 0;  ///< The number of the origin's messages that precede this batch.
  /// Counts the batches with messages that this receiver did not confirm in time. Such messages may have been
  /// overtaken through another node.
  std::uint64_t timeouts = 0;
  bool is_last = false;  ///< The origin will publish nothing more.
  std::vector<publication> messages{};
};

}  // namespace bulwark::consensus::topics
