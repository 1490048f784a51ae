// SPDX-License-Identifier: BSD-3-Clause
#include "http_client.hpp"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cstdlib>

namespace market {
namespace {

std::string read_until_closed(int fd) {
  std::string received;
  char buffer[4096];
  while (true) {
    const auto count = recv(fd, buffer, sizeof buffer, 0);
    if (count <= 0) return received;
    received.append(buffer, count);
  }
}

std::string round_trip(int port, const std::string& request) {
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  const timeval timeout{5, 0};
  setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  std::string response;
  if (connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
      send(fd, request.data(), request.size(), MSG_NOSIGNAL) > 0) {
    response = read_until_closed(fd);
  }
  close(fd);
  return response;
}

}  // namespace

int http_post(int port, const std::string& path, const std::string& idempotency_key,
              const std::string& body) {
  auto request = "POST " + path + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n";
  request += "Idempotency-Key: " + idempotency_key + "\r\n";
  request += "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
  const auto response = round_trip(port, request);
  const auto space = response.find(' ');
  return space == std::string::npos ? 0 : std::atoi(response.c_str() + space);
}

}  // namespace market
