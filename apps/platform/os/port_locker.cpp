// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/port_locker.hpp"

#include <fcntl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstring>

#include "bulwark/actors/errno_error.hpp"

namespace bulwark::cluster {

namespace {

/// A one-byte message that carries descriptors as ancillary data.
struct descriptor_message {
  static constexpr std::size_t sockets_max = 64;  ///< A node has one socket for each address of its host.

  explicit descriptor_message(std::size_t sockets) {
    message.msg_iov = &payload;
    message.msg_iovlen = 1;
    message.msg_control = control.data();
    message.msg_controllen = CMSG_SPACE(sockets * sizeof(int));
  }
  descriptor_message(const descriptor_message&) = delete;
  descriptor_message& operator=(const descriptor_message&) = delete;

  char byte = 0;
  iovec payload{&byte, 1};
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sockets_max * sizeof(int))> control{};
  msghdr message{};
};

}  // namespace

port_locker::port_locker() {
  std::array<int, 2> ends{};
  if (::socketpair(AF_UNIX, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends.data()) != 0)
    throw_errno("cannot make a pair of sockets");
  in_.reset(ends[0]);
  out_.reset(ends[1]);
}

port_locker::port_locker(std::array<int, 2> inherited) : in_{inherited[0]}, out_{inherited[1]} {
  for (const int fd : inherited) ::fcntl(fd, F_SETFD, FD_CLOEXEC);
}

void port_locker::ask_for_port() const { ::send(out_.get(), "?", 1, 0); }

bool port_locker::take_requests() const {
  bool was_asked = false;
  for (char request = 0; ::recv(in_.get(), &request, 1, 0) == 1;) was_asked = true;
  return was_asked;
}

bool port_locker::clear() const {
  (void)take_requests();
  const auto sockets = take();
  for (const int fd : sockets) ::close(fd);
  return !sockets.empty();
}

void port_locker::deposit(const std::vector<int>& sockets) const {
  if (sockets.empty() || sockets.size() > descriptor_message::sockets_max || !take_requests()) return;
  descriptor_message transfer{sockets.size()};
  auto* const header = reinterpret_cast<cmsghdr*>(transfer.control.data());
  header->cmsg_level = SOL_SOCKET;
  header->cmsg_type = SCM_RIGHTS;
  header->cmsg_len = CMSG_LEN(sockets.size() * sizeof(int));
  std::memcpy(CMSG_DATA(header), sockets.data(), sockets.size() * sizeof(int));
  ::sendmsg(in_.get(), &transfer.message, 0);  // If this fails, the port closes as it would in a crash.
}

std::vector<int> port_locker::take() const {
  descriptor_message transfer{descriptor_message::sockets_max};
  if (::recvmsg(out_.get(), &transfer.message, MSG_CMSG_CLOEXEC) != 1) return {};
  const auto* const header = CMSG_FIRSTHDR(&transfer.message);
  if (!header) return {};
  std::vector<int> sockets((header->cmsg_len - CMSG_LEN(0)) / sizeof(int));
  std::memcpy(sockets.data(), CMSG_DATA(header), sockets.size() * sizeof(int));
  return sockets;
}

}  // namespace bulwark::cluster
