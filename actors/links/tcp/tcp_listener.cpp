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

/// Ports that are tried when any will do; a busy machine may have one taken at the second address.
constexpr int ports_tried_max = 32;

struct opened {
  std::vector<tcp_socket> sockets{};
  std::uint16_t port = 0;
  int error = 0;  ///< of the address that is named in `where`
  std::string where{};
};

int open_at(const socket_address& address, bool only_one, tcp_socket& result) {
  tcp_socket made{::socket(address.bytes.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
  const int on = 1;
  if (!made || ::setsockopt(made.get(), SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) != 0) return errno;
  if (address.bytes.ss_family == AF_INET6 && !only_one)
    ::setsockopt(made.get(), IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);  // IPv4 has a socket of its own
  if (::bind(made.get(), address.get(), address.size) != 0 || ::listen(made.get(), SOMAXCONN) != 0)
    return errno;
  result = std::move(made);
  return 0;
}

/// A machine without IPv6 has no ::1, though its names may say so.
bool is_missing(int error) { return error == EADDRNOTAVAIL || error == EAFNOSUPPORT; }

opened open_all(const host_addresses& host, std::uint16_t port) {
  opened result{.port = port};
  for (auto address : host.all) {
    address.set_port(result.port);
    tcp_socket socket;
    const int error = open_at(address, host.all.size() == 1, socket);
    if (error != 0) {
      result.error = error;
      result.where = to_string(peer_address{to_string(address), result.port});
      if (is_missing(error)) continue;
      result.sockets.clear();
      return result;
    }
    if (result.port == 0) result.port = local_port(socket);
    result.sockets.push_back(std::move(socket));
  }
  return result;
}

/// Throws if there is none.
opened open_any(const peer_address& where) {
  const auto host = addresses_of(where.host);
  if (host.all.empty()) throw std::runtime_error{host.problem};
  auto result = open_all(host, where.port);
  for (int tried = 1; where.port == 0 && result.error == EADDRINUSE && tried < ports_tried_max; ++tried)
    result = open_all(host, 0);
  if (!result.sockets.empty()) return result;
  const auto why = std::generic_category().message(result.error);
  throw std::runtime_error{host.all.size() == 1 ? why : result.where + ": " + why};
}

}  // namespace

tcp_listener::tcp_listener(const peer_address& where) : owned_{::epoll_create1(EPOLL_CLOEXEC)} {
  if (!owned_) throw std::system_error{errno, std::generic_category()};
  descriptor_ = owned_.get();
  auto found = open_any(where);
  for (const auto& one : found.sockets) {
    limit_pauses(one);
    epoll_event wanted{.events = EPOLLIN, .data = {}};
    if (::epoll_ctl(descriptor_, EPOLL_CTL_ADD, one.get(), &wanted) != 0)
      throw std::system_error{errno, std::generic_category()};
  }
  sockets_ = std::move(found.sockets);
  port_ = found.port;
}

tcp_socket tcp_listener::accept() {
  for (const auto& one : sockets_) {
    tcp_socket guest{::accept4(one.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC)};
    if (guest || !is_passing(errno)) return guest;
  }
  return {};
}

listening listen_at(const peer_address& where) {
  auto found = open_any(where);
  listening result{.sockets = {}, .port = found.port};
  result.sockets.reserve(found.sockets.size());
  for (auto& one : found.sockets) result.sockets.push_back(one.release());
  return result;
}

}  // namespace bulwark
