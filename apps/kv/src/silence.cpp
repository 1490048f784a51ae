// SPDX-License-Identifier: BSD-3-Clause
#include "silence.hpp"

// The C library's header lacks the minimum round-trip time, and conflicts with this kernel header.
#include <linux/tcp.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace bulwark::kv {

silence silence_of(int socket) {
  tcp_info info{};
  socklen_t size = sizeof(info);
  if (::getsockopt(socket, IPPROTO_TCP, TCP_INFO, &info, &size) != 0) return {};
  return {std::chrono::milliseconds{info.tcpi_last_data_recv}, std::chrono::microseconds{info.tcpi_min_rtt}};
}

}  // namespace bulwark::kv
