// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "disk_calls.hpp"
#include "row_actor.hpp"

namespace bulwark::consensus::rows {

/// Removes erased and replaced values from the files of a replica on request. It first waits for the readers
/// that could still see them.
class row_compaction {
 public:
  explicit row_compaction(disk_calls& calls) : calls_{calls} {}
  row_compaction(const row_compaction&) = delete;
  ~row_compaction() { *is_cancelled_ = true; }

  [[nodiscard]] compaction_state poll(slot up_to);

 private:
  /// The disk's thread has this until the call ends.
  struct attempt {
    void run(row_context& context, std::atomic<bool>& is_cancelled);

    std::optional<stored_rows::view_list> readers;
    std::atomic<bool> waits_for_readers = false;
    bool lacks_space = false;
  };

  disk_calls& calls_;
  const std::shared_ptr<std::atomic<bool>> is_cancelled_ = std::make_shared<std::atomic<bool>>();
  std::shared_ptr<attempt> running_;
  slot finished_{}, failed_{};
};

}  // namespace bulwark::consensus::rows
