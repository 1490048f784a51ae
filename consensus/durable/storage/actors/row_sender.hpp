// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "core/rows/row_export.hpp"
#include "disk_calls.hpp"
#include "replica/disk_machine.hpp"

namespace bulwark::consensus::rows {

/// Gives peers the newest snapshot together with the stored rows. They all share one export.
///
/// Bounds: It serves one request at a time, and the replica makes one per peer.
class row_sender {
 public:
  using callback = std::function<void(log_snapshot_part)>;

  explicit row_sender(disk_calls& calls) : calls_{calls} {}

  void read(const peer_snapshot_read& request, callback reply);
  void on_log_read(const peer_log_read& report);

  /// While this holds, a new snapshot must not replace the exported one and its log.
  [[nodiscard]] bool holds_log() const { return export_ != nullptr; }
  [[nodiscard]] bool is_idle() const { return !holds_log() && waiting_.empty(); }
  /// Ends an export whose log_hold has expired.
  void check_hold();

 private:
  struct waiting_read {
    peer_snapshot_read request;
    callback reply;
  };

  // These work on the first request.
  void advance();
  void begin_export();
  void measure();
  void send_piece();
  void read_snapshot(std::uint64_t offset, const std::function<void(bytes)>& then);
  void finish(snapshot_part part);

  void end_export();
  [[nodiscard]] const peer_snapshot_read& first() const { return waiting_.front().request; }

  disk_calls& calls_;
  std::deque<waiting_read> waiting_;
  std::shared_ptr<row_export> export_;
  std::optional<log_hold> hold_;  ///< It exists exactly while the export does.
};

}  // namespace bulwark::consensus::rows
