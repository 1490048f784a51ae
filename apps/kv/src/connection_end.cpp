// SPDX-License-Identifier: BSD-3-Clause
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>

#include "connection.hpp"
#include "silence.hpp"

/// This file decides when a connection may close, and closes it.
namespace bulwark::kv {

namespace {

using namespace std::chrono_literals;

// After the last byte is sent, a client gets this long to close.
constexpr auto linger_time = 2s;

// This is the interval for checking whether the client's host has acknowledged that byte.
constexpr auto ack_poll_interval = 10ms;

// Data that does not fit into the TCP window arrives one round trip later.
constexpr int round_trips = 2;

}  // namespace

std::chrono::milliseconds connection::until_quiet(std::chrono::milliseconds pause) {
  const std::lock_guard lock{mutex_};
  if (closed_ || finishing_) return 0ms;
  int waiting = 0;
  ::ioctl(socket_, FIONREAD, &waiting);
  if (unread_ > 0 || waiting > 0) return pause;
  const auto idle = silence_of(socket_);
  const auto transit_time =
      std::chrono::duration_cast<std::chrono::milliseconds>(round_trips * idle.round_trip);
  // The kernel knows of bytes that are being read just now, but counts in ticks of up to 10 ms.
  const auto since_last_read =
      std::chrono::floor<std::chrono::milliseconds>(std::chrono::steady_clock::now() - heard_at_);
  return std::max(0ms, std::max(pause, transit_time) - std::min(idle.idle_time, since_last_read));
}

void connection::finish(std::string_view last) {
  const std::lock_guard lock{mutex_};
  if (closed_ || finishing_) return;
  if (!broken_ && !last.empty()) put(last, MSG_MORE);
  finishing_ = true;
  if (writing_ || broken_) return;
  ::shutdown(socket_, SHUT_WR);
  post([](connection& self) { self.linger(); });
}

/// Shuts down the sending side, and waits for the client to close. It runs in the I/O thread.
void connection::linger() {
  {
    const std::lock_guard lock{mutex_};
    if (closed_ || lingering_) return;
    lingering_ = true;
    ::shutdown(socket_, SHUT_WR);
  }
  if (input_ended_) return drop();
  await_end(std::chrono::steady_clock::now() + linger_time);
  resume_reading();
}

void connection::await_end(std::chrono::steady_clock::time_point deadline) {
  bool is_acknowledged = false;
  {
    const std::lock_guard lock{mutex_};
    if (closed_) return;
    is_acknowledged = on_its_way() == 0;
  }
  if (is_acknowledged) sink_->parted();
  const duration left = deadline - std::chrono::steady_clock::now();
  after(is_acknowledged ? left : std::min<duration>(left, ack_poll_interval),
        [deadline, is_acknowledged](connection& self) {
          const bool is_over = is_acknowledged || std::chrono::steady_clock::now() >= deadline;
          if (is_over) {
            self.drop();
          } else {
            self.await_end(deadline);
          }
        });
}

}  // namespace bulwark::kv
