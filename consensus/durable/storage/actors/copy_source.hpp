// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "disk_calls.hpp"
#include "storage_messages.hpp"

namespace bulwark::consensus::rows {

/// Gives the stored rows to peers whose own are damaged. Those have their logs, so this replica need not hold
/// its log for them.
///
/// Bounds: It keeps the views of a few copies, and reads one page at a time for each.
class copy_source {
 public:
  explicit copy_source(disk_calls& calls) : calls_{calls} {}

  /// If the stored rows are too old for the peer, this refuses, and freezes the changes for the next commit.
  void read(const storage_wire::read_copy& request,
            const std::function<void(storage_wire::copy_page)>& reply);
  /// Drops the copies whose peers have stopped reading.
  void expire();
  [[nodiscard]] bool is_idle() const { return copies_.empty(); }

 private:
  struct open_copy {
    std::shared_ptr<const row_view> rows;
    instant last_read{};
    bool is_reading = false;
  };

  void try_begin(const storage_wire::read_copy& request);
  void end(std::uint64_t copy);

  disk_calls& calls_;
  std::map<std::uint64_t, open_copy> copies_;
};

}  // namespace bulwark::consensus::rows
