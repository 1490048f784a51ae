// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/message.hpp>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "bulwark/consensus/core/key_messages.hpp"

namespace bulwark::consensus::keys {

/// Finds out whether requests with idempotency keys were handled before. It belongs to one host.
///
/// All copies of a request that are at the host share one slot, until their answers are saved. So a
/// repetition either finds the outcome in that slot, or is looked up after the table has it.
class request_lookups {
 public:
  struct slot {
    std::string key;
    std::string id;
    std::optional<request_record> record{};  ///< Holds nothing until the table has replied.
  };

  /// `id` is a scoped_name() or a receipt_name().
  /// The slot must be released before the key's shard is given up, and before this object is destroyed.
  [[nodiscard]] std::shared_ptr<slot> open(const std::string& key, std::string id);

  [[nodiscard]] bool needs_exchange() const { return !unanswered_.empty(); }
  void fill(exchange& command);
  /// Returns the keys whose requests can now go on.
  [[nodiscard]] std::vector<std::string> settle(view& reply);

 private:
  std::unordered_map<std::string_view, std::weak_ptr<slot>> open_;
  std::deque<std::shared_ptr<slot>> unanswered_;
  std::size_t in_flight_ = 0;
};

/// Encodes an answer that once::pack_answer() does not take, which is usually an error.
[[nodiscard]] packed pack_other_answer(caf::actor_system& system, const caf::message& answer);
/// Returns the answer to a repeated request.
[[nodiscard]] caf::message replay_answer(caf::actor_system& system, const packed& remembered);

}  // namespace bulwark::consensus::keys
