// SPDX-License-Identifier: BSD-3-Clause
#include "tcp_dial.hpp"

#include <fcntl.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <system_error>
#include <utility>

namespace bulwark {

namespace {

/// Linux 6.15 and later know it; their headers may not.
constexpr int tcp_rto_max_ms = 44;
/// Of the addresses of a name, whose problems are told.
constexpr std::size_t problems_told_max = 4;

std::string text_of(int error) { return std::generic_category().message(error); }

int error_of(const tcp_socket& socket) {
  int error = 0;
  socklen_t size = sizeof error;
  return ::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size) == 0 ? error : errno;
}

}  // namespace

tcp_socket::~tcp_socket() {
  if (fd_ >= 0) ::close(fd_);
}

tcp_socket tcp_socket::duplicate() const { return tcp_socket{::fcntl(fd_, F_DUPFD_CLOEXEC, 0)}; }

void tcp_socket::shut_down() {
  if (fd_ >= 0) ::shutdown(fd_, SHUT_RDWR);
}

void limit_pauses(const tcp_socket& socket) {
  const int limit = 1000;
  ::setsockopt(socket.get(), IPPROTO_TCP, tcp_rto_max_ms, &limit, sizeof limit);
}

dial_attempt::dial_attempt(host_addresses host, std::uint16_t port, std::size_t first, duration timeout,
                           instant now)
    : host_{std::move(host)}, first_{first}, timeout_{timeout}, problem_{host_.problem} {
  for (auto& one : host_.all) one.set_port(port);
  try_next(now);
}

dial_attempt::dial_attempt(const peer_address& where, duration timeout, instant now)
    : dial_attempt{addresses_of(where.host), where.port, 0, timeout, now} {}

const socket_address& dial_attempt::present() const {
  return host_.all[(first_ + tried_ - 1) % host_.all.size()];
}

void dial_attempt::try_next(instant now) {
  socket_ = tcp_socket{};
  while (tried_ < host_.all.size()) {
    ++tried_;
    const auto& address = present();
    socket_ = tcp_socket{::socket(address.bytes.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0)};
    if (socket_) limit_pauses(socket_);
    if (socket_ && ::connect(socket_.get(), address.get(), address.size) == 0) return succeed();
    if (socket_ && errno == EINPROGRESS) {
      deadline_ = now + timeout_;
      return;
    }
    note(text_of(errno));
    socket_ = tcp_socket{};
  }
  is_over_ = true;
}

void dial_attempt::succeed() {
  is_over_ = true;
  problem_.clear();
}

/// Of one that is written as numbers it is known whose problem it is.
void dial_attempt::note(const std::string& what) {
  if (!host_.is_name && host_.all.size() == 1) {
    problem_ = what;
  } else if (tried_ <= problems_told_max) {
    problem_ += (problem_.empty() ? "" : "; ") + to_string(present()) + ": " + what;
  }
}

void dial_attempt::advance(bool has_news, instant now) {
  if (is_over_) return;
  if (has_news) {
    const int error = error_of(socket_);
    if (error == 0) return succeed();
    note(text_of(error));
  } else if (now >= deadline_) {
    const auto limit = std::chrono::duration_cast<std::chrono::milliseconds>(timeout_).count();
    note("no answer within " + std::to_string(limit) + " ms");
  } else {
    return;
  }
  try_next(now);
}

std::uint16_t local_port(const tcp_socket& listener) {
  socket_address address{.bytes = {}, .size = sizeof address.bytes};
  auto* const any = reinterpret_cast<sockaddr*>(&address.bytes);
  return ::getsockname(listener.get(), any, &address.size) == 0 ? address.port() : std::uint16_t{0};
}

std::ptrdiff_t send_some(int socket, std::string_view bytes) {
  const auto sent = ::send(socket, bytes.data(), bytes.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
  if (sent >= 0) return sent;
  return is_passing(errno) ? 0 : -1;
}

std::string peer_host(int socket) {
  socket_address address{.bytes = {}, .size = sizeof address.bytes};
  auto* const any = reinterpret_cast<sockaddr*>(&address.bytes);
  return ::getpeername(socket, any, &address.size) == 0 ? to_string(address) : "?";
}

}  // namespace bulwark
