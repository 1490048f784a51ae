// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <vector>

#include "host_context.hpp"

namespace bulwark::consensus::keys {

/// Owns the keys that wait for their records. They must stay active until they have them.
class load_queue {
 public:
  void add(key_activation& activation) { waiting_.push_back(&activation); }
  [[nodiscard]] std::size_t length() const { return waiting_.size(); }

  /// Asks for records of about `bytes_max`.
  void fill(exchange& command, std::size_t bytes_max) const;
  /// Returns the keys that are now loaded. The others are asked for again.
  [[nodiscard]] std::vector<key_activation*> settle(view& reply);

 private:
  std::deque<key_activation*> waiting_;
  std::size_t record_bytes_ = 0;  ///< The records that were loaded last had this size on average.
};

}  // namespace bulwark::consensus::keys
