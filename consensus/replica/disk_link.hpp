// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <span>

#include "disk_machine.hpp"

namespace bulwark::consensus {

/// Keeps a disk_machine informed about its replica's log. For any other machine it does nothing.
class disk_link {
 public:
  explicit disk_link(caf::event_based_actor& self) : self_{self} {}

  /// Returns the actor that recovers the replica. `machine` is null unless the replica has a disk_machine.
  [[nodiscard]] caf::actor connect(disk_machine* machine, const caf::actor& log,
                                   std::function<void(caf::error)> failed) {
    machine_ = machine;
    if (!machine_) return log;
    self_.monitor(machine_->disk_actor());
    self_.set_down_handler([failed = std::move(failed)](caf::down_msg& down) { failed(down.reason); });
    return machine_->disk_actor();
  }

  void on_append_started(std::span<const group_record> records) {
    if (!machine_) return;
    for (const auto& entry : records)
      if (const auto* watermark = std::get_if<chosen_record>(&entry.what))
        appended_watermark_ = watermark->chosen;
  }
  void on_append_finished() {
    if (machine_) machine_->on_logged(appended_watermark_);
  }
  void on_received(const envelope& incoming, instant now) {
    if (const auto* heartbeat = std::get_if<beat_ack>(&incoming.what); heartbeat && machine_)
      machine_->on_peer_position(incoming.from, heartbeat->chosen, now);
  }
  void on_log_read(node_id peer, slot first) {
    if (machine_) caf::anon_send(machine_->disk_actor(), peer_log_read{peer, first});
  }

  [[nodiscard]] bool is_backlogged() const { return machine_ && machine_->is_backlogged(); }

 private:
  caf::event_based_actor& self_;
  disk_machine* machine_ = nullptr;
  slot appended_watermark_{};
};

}  // namespace bulwark::consensus
