// SPDX-License-Identifier: BSD-3-Clause
#include "slow_port.hpp"

#include <fcntl.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/socket.h>

#include <algorithm>
#include <condition_variable>
#include <map>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/listening.hpp"

namespace bulwark::node {

namespace {

/// A connection takes up to five file descriptors, and the log and the peers must not run out of them.
std::size_t slow_connections_limit() {
  rlimit files{};
  return ::getrlimit(RLIMIT_NOFILE, &files) == 0 ? std::clamp<rlim_t>(files.rlim_cur / 16, 4, 64) : 64;
}

/// Runs the connections of one port. It is thread-safe.
class connection_threads : public std::enable_shared_from_this<connection_threads> {
 public:
  explicit connection_threads(slow_port_handler serve) : serve_{std::move(serve)} {}

  void accept(int listener) {
    cluster::unique_fd socket{::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC)};
    // The process may be out of file descriptors, so do not spin.
    if (!socket) return std::this_thread::sleep_for(std::chrono::milliseconds{20});
    auto reserved = reserve(socket);
    if (!reserved) return;
    std::thread{[this, reserved = std::move(reserved), socket = std::move(socket)]() mutable {
      contain("a request handler", [&] { serve_(std::move(socket), [&] { forget_silent(*reserved); }); });
    }}.detach();
  }

 private:
  /// Returns the number of a new connection, which counts until the pointer is released, or else null.
  std::shared_ptr<const std::uint64_t> reserve(const cluster::unique_fd& socket) {
    std::unique_lock guard{mutex_};
    if (threads_ >= threads_max_ && !silent_.empty()) {
      ::shutdown(silent_.begin()->second.get(), SHUT_RDWR);
      silent_.erase(silent_.begin());
      thread_ended_.wait_for(guard, std::chrono::seconds{1}, [this] { return threads_ < threads_max_; });
    }
    if (threads_ >= threads_max_) return nullptr;
    ++threads_;
    silent_.emplace(++last_number_, ::fcntl(socket.get(), F_DUPFD_CLOEXEC, 0));
    const auto release = [self = shared_from_this()](const std::uint64_t* number) {
      self->forget_silent(*std::unique_ptr<const std::uint64_t>{number});
      const std::lock_guard ending{self->mutex_};
      --self->threads_;
      self->thread_ended_.notify_one();
    };
    const auto number = last_number_;
    guard.unlock();
    return {new std::uint64_t{number}, release};
  }

  void forget_silent(std::uint64_t number) {
    const std::lock_guard guard{mutex_};
    silent_.erase(number);
  }

  const slow_port_handler serve_;
  const std::size_t threads_max_ = slow_connections_limit();
  std::mutex mutex_;
  std::condition_variable thread_ended_;
  std::size_t threads_ = 0;
  std::uint64_t last_number_ = 0;
  /// These connections have not sent their request yet. Each handler may close its own descriptor at any
  /// time, so these are copies.
  std::map<std::uint64_t, cluster::unique_fd> silent_;
};

}  // namespace

std::uint16_t open_slow_port(const peer_address& address, slow_port_handler serve) try {
  const auto opened = listen_at(address);
  std::vector<pollfd> listeners;
  listeners.reserve(opened.sockets.size());
  for (const int socket : opened.sockets) listeners.push_back({socket, POLLIN, 0});
  std::thread{[listeners, threads = std::make_shared<connection_threads>(std::move(serve))]() mutable {
    while (true)
      if (::poll(listeners.data(), listeners.size(), -1) > 0)
        for (const auto& listener : listeners)
          if (listener.revents != 0) contain("accepting a connection", [&] { threads->accept(listener.fd); });
  }}.detach();
  return opened.port;
} catch (const std::runtime_error& error) {
  throw std::runtime_error{"cannot listen on " + to_string(address) + ": " + error.what()};
}

}  // namespace bulwark::node
