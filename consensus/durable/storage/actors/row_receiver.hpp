// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/log_store_actor.hpp"
#include "disk_calls.hpp"
#include "storage/row_import.hpp"

namespace bulwark::consensus::rows {

/// Takes a peer's row_export apart: the snapshot goes to the log, and the rows go to a spare database. A
/// snapshot without rows only passes through. The replica makes one request at a time, and verifies the hash.
class row_receiver {
 public:
  explicit row_receiver(disk_calls& calls) : calls_{calls} {}
  row_receiver(const row_receiver&) = delete;
  ~row_receiver() { discard(); }

  void write(log_write_snapshot request, const std::function<void(log_snapshot_written)>& reply);
  void finish(const log_finish_snapshot& request, const std::function<void(log_snapshot_saved)>& reply);
  void discard() { calls_.release(std::exchange(import_, nullptr)); }

 private:
  disk_calls& calls_;
  std::shared_ptr<row_import> import_;
  std::uint64_t rows_offset_ = 0;
};

}  // namespace bulwark::consensus::rows
