// SPDX-License-Identifier: BSD-3-Clause
#include "http_exchange.hpp"

#include <netdb.h>
#include <sys/socket.h>

#include <array>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <chrono>

#include "bulwark/actors/link.hpp"

namespace bulwark::node {

namespace {

namespace http = boost::beast::http;

constexpr std::chrono::seconds exchange_limit{2};

std::string peer_of(const cluster::unique_fd& socket) {
  sockaddr_storage address{};
  socklen_t size = sizeof address;
  auto* const any = reinterpret_cast<sockaddr*>(&address);
  std::array<char, NI_MAXHOST> text{};
  if (::getpeername(socket.get(), any, &size) == 0)
    ::getnameinfo(any, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST);
  return unmapped(text.data());
}

std::uint16_t port_of(const cluster::unique_fd& socket) {
  sockaddr_in6 address{};  // An IPv4 address has its port at the same place.
  socklen_t size = sizeof address;
  ::getsockname(socket.get(), reinterpret_cast<sockaddr*>(&address), &size);
  return ntohs(address.sin6_port);
}

}  // namespace

std::optional<web_request> read_request(const cluster::unique_fd& socket) {
  const timeval limit{exchange_limit.count(), 0};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    ::setsockopt(socket.get(), SOL_SOCKET, option, &limit, sizeof limit);
  http::request_parser<http::string_body> parser;
  parser.header_limit(32u << 10);  // browsers send the cookies of all ports of a host
  parser.body_limit(64u << 10);
  parser.eager(true);
  std::string input;
  for (const auto until = std::chrono::steady_clock::now() + exchange_limit; !parser.is_done();) {
    std::array<char, 8192> piece;
    const auto got = ::recv(socket.get(), piece.data(), piece.size(), 0);
    if (got <= 0 || std::chrono::steady_clock::now() > until) return std::nullopt;
    input.append(piece.data(), static_cast<std::size_t>(got));
    boost::system::error_code problem;
    input.erase(0, parser.put(boost::asio::buffer(input), problem));
    if ((problem && problem != http::error::need_more) || input.size() > 128u << 10) return web_request{};
  }
  auto& all = parser.get();
  const std::string target{all.target()};
  return web_request{std::string{all.method_string()},
                     target.substr(0, target.find('?')),
                     std::string{all[http::field::host]},
                     std::string{all[http::field::origin]},
                     std::string{all[http::field::authorization]},
                     std::move(all.body()),
                     peer_of(socket),
                     port_of(socket),
                     all.count(http::field::via) > 0};
}

void write_answer(const cluster::unique_fd& socket, const web_request& to, const web_answer& what) {
  auto text = "HTTP/1.1 " + what.status + "\r\nContent-Type: " + what.type +
              "\r\nConnection: close\r\nContent-Length: " + std::to_string(what.body.size());
  for (const auto& [name, value] : what.headers) text.append("\r\n").append(name).append(": ").append(value);
  text.append("\r\n\r\n").append(to.method == "HEAD" ? "" : what.body);
  ::send(socket.get(), text.data(), text.size(), MSG_NOSIGNAL);
}

}  // namespace bulwark::node
