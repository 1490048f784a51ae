// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>

#include "bulwark/cluster/port_locker.hpp"

namespace bulwark::cluster {

/// Manages the launcher's side of a port_locker. It keeps a port open only for as long as clients can be
/// expected to wait. Owner: one node_keeper.
class kept_port {
 public:
  explicit kept_port(boost::asio::io_context& io) : filled_{io, ::dup(locker_.filled())}, timer_{io} {}

  [[nodiscard]] const port_locker& locker() const { return locker_; }

  /// Asks the running process to deposit its port. Call this before a planned restart.
  void keep() {
    locker_.ask_for_port();
    filled_.cancel();
    filled_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                       [this](boost::system::error_code cancelled) {
                         if (cancelled) return;
                         timer_.expires_after(keep_timeout);
                         timer_.async_wait([this](boost::system::error_code timer_cancelled) {
                           if (!timer_cancelled) release();
                         });
                       });
  }

  /// Closes the deposited port. Returns false if there was none.
  bool release() {
    filled_.cancel();
    timer_.cancel();
    return locker_.clear();
  }

 private:
  /// This is shorter than the timeouts of common clients. A client that timed out and sent its request again
  /// would otherwise have it executed twice.
  static constexpr std::chrono::seconds keep_timeout{2};

  port_locker locker_;
  boost::asio::posix::stream_descriptor filled_;
  boost::asio::steady_timer timer_;
};

}  // namespace bulwark::cluster
