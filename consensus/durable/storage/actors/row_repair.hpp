// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/service_actor.hpp"
#include "disk_calls.hpp"
#include "storage/row_import.hpp"
#include "storage_messages.hpp"

namespace bulwark::consensus::rows {

/// Replaces lost rows with those of a peer. Commands read no rows, so the replica votes and applies
/// meanwhile, and its log stays whole. At the end, the actor exits, and the next incarnation replays that
/// log.
///
/// Invariants: (1) All installed pages come from one view of one peer.
///             (2) The damaged database stays until the copy is durable.
class row_repair {
 public:
  row_repair(service_actor& self, disk_calls& calls) : self_{self}, calls_{calls} {}
  row_repair(const row_repair&) = delete;
  ~row_repair();

  /// Does nothing unless the rows are lost, or if it has begun already.
  void begin();

 private:
  void start_over();
  void choose_peer();
  void fetch_page();
  void take(storage_wire::copy_page page);
  void finish();
  void drop_import();

  [[nodiscard]] const row_settings& settings() const { return calls_.context().settings; }
  [[nodiscard]] std::string loss() const { return calls_.context().pending->loss(); }
  [[nodiscard]] std::string warning_subject() const {
    return "damaged-" + settings().location.path.filename().string();
  }
  void warn(const std::string& progress) const;

  service_actor& self_;
  disk_calls& calls_;
  bool is_running_ = false;
  duration search_pause_{};
  node_id peer_{};
  storage_wire::read_copy request_;
  std::shared_ptr<row_import> import_;  ///< It exists from the first page of a copy.
};

}  // namespace bulwark::consensus::rows
