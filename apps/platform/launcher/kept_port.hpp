// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <unistd.h>

#include <boost/asio/io_context.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>

#include "bulwark/cluster/port_locker.hpp"

namespace bulwark::cluster {

/// The launcher's side of a port_locker: a port stays in there only for as long as clients can be expected to
/// wait. Owner: one node_keeper.
class kept_port {
 public:
  explicit kept_port(boost::asio::io_context& io) : filled_{io, ::dup(locker_.filled())}, timer_{io} {}

  [[nodiscard]] const port_locker& locker() const { return locker_; }

  /// The process that runs is about to be stopped, and another one started.
  void keep() {
    locker_.ask_for_port();
    filled_.cancel();
    filled_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                       [this](boost::system::error_code cancelled) {
                         if (cancelled) return;
                         timer_.expires_after(kept_max);
                         timer_.async_wait([this](boost::system::error_code taken) {
                           if (!taken) let_go();
                         });
                       });
  }

  /// False if no port was kept any more.
  bool let_go() {
    filled_.cancel();
    timer_.cancel();
    return locker_.clear();
  }

 private:
  /// Less than the timeouts of common clients: one that gives up and sends again would be served twice.
  static constexpr std::chrono::seconds kept_max{2};

  port_locker locker_;
  boost::asio::posix::stream_descriptor filled_;
  boost::asio::steady_timer timer_;
};

}  // namespace bulwark::cluster
