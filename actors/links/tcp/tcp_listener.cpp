// SPDX-License-Identifier: BSD-3-Clause
#include "tcp_listener.hpp"

#include <netinet/in.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <cerrno>
#include <stdexcept>
#include <string>
#include <system_error>
#include <utility>

#include "bulwark/actors/listening.hpp"
#include "tcp_addresses.hpp"

namespace bulwark {

namespace {

/// Limits the attempts to find a free port. A port that is free on one address may be in use on the next.
constexpr int port_attempts_max = 32;

struct bound_sockets {
  std::vector<tcp_socket> sockets{};
  std::uint16_t port = 0;
  int error = 0;  ///< Holds the errno for `failed_address`.
  std::string failed_address{};
};

int open_at(const socket_address& address, bool is_only_address, tcp_socket& result) {
  tcp_socket candidate{::socket(address.bytes.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  const int on = 1;
  if (!candidate || ::setsockopt(candidate.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0)
    return errno;
  if (address.bytes.ss_family == AF_INET6 && !is_only_address)
    ::setsockopt(candidate.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);  // IPv4 has its own socket.
  if (::bind(candidate.get(), address.get(), address.size) != 0 || ::listen(candidate.get(), SOMAXCONN) != 0)
    return errno;
  result = std::move(candidate);
  return 0;
}

/// A machine without IPv6 has no ::1, although its host names may resolve to it.
bool is_missing(int error) { return error == EADDRNOTAVAIL || error == EAFNOSUPPORT; }

bound_sockets open_all(const host_addresses& host, std::uint16_t port) {
  bound_sockets result{.port = port};
  for (auto address : host.all) {
    address.set_port(result.port);
    tcp_socket socket;
    const int error = open_at(address, host.all.size() == 1, socket);
    if (error != 0) {
      result.error = error;
      result.failed_address = to_string(peer_address{to_string(address), result.port});
      if (is_missing(error)) continue;
      result.sockets.clear();
      return result;
    }
    if (result.port == 0) result.port = local_port(socket);
    result.sockets.push_back(std::move(socket));
  }
  return result;
}

/// Throws std::runtime_error if it cannot listen.
bound_sockets open_any(const peer_address& address) {
  const auto host = addresses_of(address.host);
  if (host.all.empty()) throw std::runtime_error{host.problem};
  auto result = open_all(host, address.port);
  for (int attempts = 1; address.port == 0 && result.error == EADDRINUSE && attempts < port_attempts_max;
       ++attempts)
    result = open_all(host, 0);
  if (!result.sockets.empty()) return result;
  const auto reason = std::generic_category().message(result.error);
  throw std::runtime_error{host.all.size() == 1 ? reason : result.failed_address + ": " + reason};
}

}  // namespace

tcp_listener::tcp_listener(const peer_address& address) : owned_{::epoll_create1(EPOLL_CLOEXEC)} {
  if (!owned_) throw std::system_error{errno, std::generic_category()};
  descriptor_ = owned_.get();
  auto bound = open_any(address);
  for (const auto& socket : bound.sockets) {
    limit_pauses(socket);
    epoll_event interest{.events = EPOLLIN, .data = {}};
    if (::epoll_ctl(descriptor_, EPOLL_CTL_ADD, socket.get(), &interest) != 0)
      throw std::system_error{errno, std::generic_category()};
  }
  sockets_ = std::move(bound.sockets);
  port_ = bound.port;
}

tcp_socket tcp_listener::accept() {
  for (const auto& socket : sockets_) {
    tcp_socket client{::accept4(socket.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)};
    if (client || !is_passing(errno)) return client;
  }
  return {};
}

listening listen_at(const peer_address& address) {
  auto bound = open_any(address);
  listening result{.sockets = {}, .port = bound.port};
  result.sockets.reserve(bound.sockets.size());
  for (auto& socket : bound.sockets) result.sockets.push_back(socket.release());
  return result;
}

}  // namespace bulwark
