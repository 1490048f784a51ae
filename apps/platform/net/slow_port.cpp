// SPDX-License-Identifier: BSD-3-Clause
#include "slow_port.hpp"

#include <poll.h>
#include <sys/socket.h>

#include <memory>
#include <thread>
#include <vector>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/listening.hpp"

namespace bulwark::node {

namespace {

using shared_socket_handler = std::shared_ptr<const std::function<void(cluster::unique_fd)>>;

constexpr long slow_connections_max = 64;

/// Each thread holds a copy of `serve`, so its use count is the number of threads.
void accept_slow_connection(int listener, const shared_socket_handler& serve) {
  cluster::unique_fd socket{::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC)};
  // The process may be out of file descriptors, so do not spin.
  if (!socket) return std::this_thread::sleep_for(std::chrono::milliseconds{20});
  if (serve.use_count() > slow_connections_max) return;
  std::thread{[serve, socket = std::move(socket)]() mutable {
    contain("a request handler", [&] { (*serve)(std::move(socket)); });
  }}.detach();
}

}  // namespace

std::uint16_t open_slow_port(const peer_address& address, std::function<void(cluster::unique_fd)> serve) try {
  const auto opened = listen_at(address);
  std::vector<pollfd> listeners;
  listeners.reserve(opened.sockets.size());
  for (const int socket : opened.sockets) listeners.push_back({socket, POLLIN, 0});
  std::thread{[listeners, shared = std::make_shared<const decltype(serve)>(std::move(serve))]() mutable {
    while (true)
      if (::poll(listeners.data(), listeners.size(), -1) > 0)
        for (const auto& listener : listeners)
          if (listener.revents != 0)
            contain("accepting a connection", [&] { accept_slow_connection(listener.fd, shared); });
  }}.detach();
  return opened.port;
} catch (const std::runtime_error& error) {
  throw std::runtime_error{"cannot listen on " + to_string(address) + ": " + error.what()};
}

}  // namespace bulwark::node
