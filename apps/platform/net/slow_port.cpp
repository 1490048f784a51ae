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

using shared_server = std::shared_ptr<const std::function<void(cluster::unique_fd)>>;

constexpr long slow_connections_max = 64;

/// Each thread has a copy of `serve`, which so counts them.
void take_slow_connection(int listener, const shared_server& serve) {
  cluster::unique_fd socket{::accept4(listener, nullptr, nullptr, SOCK_CLOEXEC)};
  if (!socket) return std::this_thread::sleep_for(std::chrono::milliseconds{20});  // it may lack descriptors
  if (serve.use_count() > slow_connections_max) return;
  std::thread{[serve, socket = std::move(socket)]() mutable {
    contain("a request", [&] { (*serve)(std::move(socket)); });
  }}.detach();
}

}  // namespace

std::uint16_t open_slow_port(const endpoint& at, std::function<void(cluster::unique_fd)> serve) try {
  const auto opened = listen_at(at);
  std::vector<pollfd> all;
  all.reserve(opened.sockets.size());
  for (const int one : opened.sockets) all.push_back({one, POLLIN, 0});
  std::thread{[all, shared = std::make_shared<const decltype(serve)>(std::move(serve))]() mutable {
    while (true)
      if (::poll(all.data(), all.size(), -1) > 0)
        for (const auto& one : all)
          if (one.revents != 0) contain("a port", [&] { take_slow_connection(one.fd, shared); });
  }}.detach();
  return opened.port;
} catch (const std::runtime_error& problem) {
  throw std::runtime_error{"cannot listen on " + to_string(at) + ": " + problem.what()};
}

}  // namespace bulwark::node
