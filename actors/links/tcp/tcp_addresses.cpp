// SPDX-License-Identifier: BSD-3-Clause
#include "tcp_addresses.hpp"

#include <netdb.h>
#include <netinet/in.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <memory>
#include <system_error>
#include <utility>

namespace bulwark {

namespace {

bool is_same(const socket_address& one, const socket_address& other) {
  return one.size == other.size && std::memcmp(&one.bytes, &other.bytes, one.size) == 0;
}

host_addresses ask(const std::string& host, int flags) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags;
  addrinfo* found = nullptr;
  host_addresses result;
  const int failure = ::getaddrinfo(host.c_str(), nullptr, &hints, &found);
  const int system_error = errno;
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner{failure == 0 ? found : nullptr,
                                                                   &::freeaddrinfo};
  for (const auto* one = owner.get(); one != nullptr; one = one->ai_next) {
    socket_address address;
    address.size = one->ai_addrlen;
    std::memcpy(&address.bytes, one->ai_addr, one->ai_addrlen);
    const auto known = [&](const socket_address& other) { return is_same(address, other); };
    if (std::ranges::none_of(result.all, known)) result.all.push_back(address);
  }
  if (failure == EAI_SYSTEM)
    result.problem = std::generic_category().message(system_error);
  else if (failure != 0)
    result.problem = ::gai_strerror(failure);
  else if (result.all.empty())
    result.problem = "no address";
  return result;
}

}  // namespace

void socket_address::set_port(std::uint16_t port) {
  if (bytes.ss_family == AF_INET) reinterpret_cast<sockaddr_in&>(bytes).sin_port = htons(port);
  if (bytes.ss_family == AF_INET6) reinterpret_cast<sockaddr_in6&>(bytes).sin6_port = htons(port);
}

std::uint16_t socket_address::port() const {
  if (bytes.ss_family == AF_INET) return ntohs(reinterpret_cast<const sockaddr_in&>(bytes).sin_port);
  if (bytes.ss_family == AF_INET6) return ntohs(reinterpret_cast<const sockaddr_in6&>(bytes).sin6_port);
  return 0;
}

std::string to_string(const socket_address& address) {
  char host[NI_MAXHOST];
  if (::getnameinfo(address.get(), address.size, host, sizeof host, nullptr, 0, NI_NUMERICHOST) != 0)
    return "?";
  return host;
}

bool is_localhost(std::string_view host) {
  constexpr std::string_view name = "localhost";
  if (host.ends_with('.')) host.remove_suffix(1);
  return std::ranges::equal(host, name, [](char one, char other) { return (one | 0x20) == other; });
}

std::optional<host_addresses> known_addresses(const std::string& host) {
  if (is_localhost(host)) {
    auto both = ask("127.0.0.1", AI_NUMERICHOST);
    const auto other = ask("::1", AI_NUMERICHOST);
    both.all.insert(both.all.end(), other.all.begin(), other.all.end());
    return both;
  }
  auto written = ask(host, AI_NUMERICHOST);
  if (written.all.empty()) return std::nullopt;
  return written;
}

host_addresses look_up(const std::string& host) {
  auto found = ask(host, 0);
  found.is_name = true;
  return found;
}

host_addresses addresses_of(const std::string& host) {
  auto known = known_addresses(host);
  return known ? std::move(*known) : look_up(host);
}

}  // namespace bulwark
