// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>

#include "execution.hpp"
#include "src/state/undo_log.hpp"

namespace bulwark::kv {

/// Lets an execution take back its later changes of keys and its later messages. They stay unless roll_back()
/// is called.
class savepoint {
 public:
  /// @pre run.changes && !run.has_savepoint
  explicit savepoint(execution& run);
  savepoint(const savepoint&) = delete;
  savepoint& operator=(const savepoint&) = delete;
  ~savepoint();

  /// Returns the memory that the effects so far take outside the store, until the log entry is complete. The
  /// result is the same on all replicas.
  [[nodiscard]] std::uint64_t buffered_bytes();
  /// Call it at most once, and no other function afterwards.
  void roll_back();

 private:
  [[nodiscard]] keyspace& database(std::uint8_t number) const;

  execution& run_;
  std::map<std::uint8_t, undo_log> logs_;
  const std::uint64_t messages_ = run_.state.messages, expired_ = run_.expired;
  const std::size_t published_ = run_.published.size(), ready_ = run_.ready.keys.size();
  /// `counted_bytes_` covers the messages and the ready keys before these positions.
  std::size_t next_message_ = published_, next_ready_ = ready_;
  std::uint64_t counted_bytes_ = 0;
};

}  // namespace bulwark::kv
