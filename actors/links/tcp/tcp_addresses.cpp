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

bool is_same(const socket_address& left, const socket_address& right) {
  return left.size == right.size && std::memcmp(&left.bytes, &right.bytes, left.size) == 0;
}

host_addresses query_resolver(const std::string& host, int flags) {
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  hints.ai_flags = flags;
  addrinfo* found = nullptr;
  host_addresses result;
  const int failure = ::getaddrinfo(host.c_str(), nullptr, &hints, &found);
  const int system_error = errno;
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> owner{failure == 0 ? found : nullptr,
                                                                   &::freeaddrinfo};
  for (const auto* entry = owner.get(); entry != nullptr; entry = entry->ai_next) {
    socket_address address;
    address.size = entry->ai_addrlen;
    std::memcpy(&address.bytes, entry->ai_addr, entry->ai_addrlen);
    const auto is_duplicate = [&](const socket_address& other) { return is_same(address, other); };
    if (std::ranges::none_of(result.all, is_duplicate)) result.all.push_back(address);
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
  return std::ranges::equal(host, name,
                            [](char actual, char expected) { return (actual | 0x20) == expected; });
}

std::optional<host_addresses> known_addresses(const std::string& host) {
  if (is_localhost(host)) {
    auto loopback = query_resolver("127.0.0.1", AI_NUMERICHOST);
    const auto ipv6 = query_resolver("::1", AI_NUMERICHOST);
    loopback.all.insert(loopback.all.end(), ipv6.all.begin(), ipv6.all.end());
    return loopback;
  }
  auto numeric = query_resolver(host, AI_NUMERICHOST);
  if (numeric.all.empty()) return std::nullopt;
  return numeric;
}

host_addresses look_up(const std::string& host) {
  auto found = query_resolver(host, 0);
  found.is_name = true;
  return found;
}

host_addresses addresses_of(const std::string& host) {
  auto known = known_addresses(host);
  return known ? std::move(*known) : look_up(host);
}

}  // namespace bulwark
