// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>

#include "bulwark/actors/core/admission_control.hpp"
#include "bulwark/actors/core/send_window.hpp"
#include "pacing_frames.hpp"

namespace bulwark {

/// Keeps bulk data out of the buffers on the way to a peer, so that urgent frames never wait long behind it.
///
/// The kernel, the network and the peer's receive buffer are queues that nothing can overtake. The pacer lets
/// only as much into them as the peer has recently read within about 20 ms, and keeps the rest here. A frame
/// that does not fit goes in fragments. Frames that fit go unchanged, so an idle connection adds no latency.
///
/// Thread-safe. The sink is called under the lock.
/// Bounds: It has none of its own. Links have credit, and gates limit their requests.
class frame_pacer {
 public:
  /// Takes whole frames, and returns false if the connection is over.
  using sink = std::function<bool(std::string_view)>;

  explicit frame_pacer(sink output) : sink_{std::move(output)} {}

  /// Until this is called, everything goes straight to the sink, because the peer may not know about pacing.
  void enable();
  /// Sends or queues one or more whole frames. Returns false if the connection is over.
  bool write(traffic_class kind, std::string_view frames, instant now);
  /// Returns whether so many bytes would have to wait.
  [[nodiscard]] bool would_delay(std::size_t bytes, instant now) const;
  /// Returns whether the queue of CAF's messages is short enough for a new request. See admission_control.
  [[nodiscard]] bool admits_request(duration queue_time, instant now);

  /// Returns whether the peer has recently said that CAF's messages are waiting on its side.
  [[nodiscard]] bool has_incoming_backlog(instant now) const;

  void on_ping(std::uint64_t value, instant now);
  void on_pong(std::uint64_t position, instant now);
  /// Sends all that is queued, before the connection is shut down.
  void flush(instant now);
  /// The sink is not called after this.
  void close();

 private:
  struct frame_queue {
    std::deque<std::string> frames;
    std::size_t offset = 0;  ///< So much of the first entry has been sent in fragments.
    std::size_t bytes = 0;
  };
  struct open_ping {
    std::uint64_t position;
    std::size_t in_flight;
    instant sent_at;
  };

  [[nodiscard]] std::size_t in_flight() const { return static_cast<std::size_t>(sent_ - acknowledged_); }
  [[nodiscard]] bool has_queue() const { return !queues_[0].frames.empty() || !queues_[1].frames.empty(); }
  [[nodiscard]] bool fits(std::size_t bytes, instant now) const;
  bool send_whole(std::string_view frames, instant now);
  void send_queued(instant now);
  void take_next_piece(std::size_t index, std::string& out, instant now);
  /// Counts bytes that are being sent, and returns whether a ping should follow them.
  [[nodiscard]] bool count(std::size_t bytes, instant now);
  void append_ping(std::string& out, instant now);

  mutable std::mutex mutex_;
  sink sink_;
  bool is_enabled_ = false;
  send_window window_{{.bytes_min = 32u << 10,
                       .bytes_max = 8u << 20,
                       .queue_time = std::chrono::milliseconds{20},
                       .bytes_floor = 4u << 10}};
  /// These are positions in the stream of all frames that are not urgent.
  std::uint64_t sent_ = 0, pinged_ = 0, acknowledged_ = 0;
  std::deque<open_ping> pings_;
  std::array<frame_queue, paced_classes> queues_;
  std::size_t next_queue_ = 0;
  instant incoming_backlog_until_{};
  admission_control admission_{4};
};

}  // namespace bulwark
