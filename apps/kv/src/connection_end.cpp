// SPDX-License-Identifier: BSD-3-Clause
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <algorithm>

#include "connection.hpp"
#include "silence.hpp"

/// How a connection ends, and when it may.
namespace bulwark::kv {

namespace {

using namespace std::chrono_literals;

// After the last byte is sent, a client gets this long to close.
constexpr auto linger_time = 2s;

// How often to look whether the client's machine has acknowledged that byte.
constexpr auto look_again = 10ms;

// What a window of TCP does not hold comes a round trip later.
constexpr int round_trips = 2;

}  // namespace

std::chrono::milliseconds connection::until_quiet(std::chrono::milliseconds pause) {
  const std::lock_guard lock{mutex_};
  if (closed_ || finishing_) return 0ms;
  int waiting = 0;
  ::ioctl(socket_, FIONREAD, &waiting);
  if (unread_ > 0 || waiting > 0) return pause;
  const auto now = silence_of(socket_);
  const auto arrives = std::chrono::duration_cast<std::chrono::milliseconds>(round_trips * now.round_trip);
  // The kernel knows of bytes that are being read just now, but counts in ticks of up to 10 ms.
  const auto exactly =
      std::chrono::floor<std::chrono::milliseconds>(std::chrono::steady_clock::now() - heard_at_);
  return std::max(0ms, std::max(pause, arrives) - std::min(now.lasting, exactly));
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

/// Tells the client that no more comes, and waits for it to close. I/O thread.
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

void connection::await_end(std::chrono::steady_clock::time_point latest) {
  bool has_all = false;
  {
    const std::lock_guard lock{mutex_};
    if (closed_) return;
    has_all = on_its_way() == 0;
  }
  if (has_all) sink_->parted();
  const duration left = latest - std::chrono::steady_clock::now();
  after(has_all ? left : std::min<duration>(left, look_again), [latest, has_all](connection& self) {
    const bool is_over = has_all || std::chrono::steady_clock::now() >= latest;
    is_over ? self.drop() : self.await_end(latest);
  });
}

}  // namespace bulwark::kv
