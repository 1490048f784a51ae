// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/host_header.hpp"

#include <algorithm>
#include <array>
#include <cctype>

namespace bulwark::cluster {

std::string host_without_port(std::string_view authority) {
  std::string host{authority.starts_with('[') ? authority.substr(1, authority.find(']') - 1)
                                              : authority.substr(0, authority.find(':'))};
  for (auto& letter : host) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
  if (host.ends_with('.')) host.pop_back();
  return host;
}

bool is_listed_host(std::string_view authority, std::string_view list) {
  const auto host = host_without_port(authority);
  while (!list.empty()) {
    const auto entry = list.substr(0, list.find_first_of(", "));
    if (entry == "*" || (!entry.empty() && host_without_port(entry) == host)) return true;
    list.remove_prefix(std::min(list.size(), entry.size() + 1));
  }
  return false;
}

bool may_be_dns_rebinding(std::string_view authority, std::uint16_t port) {
  constexpr std::array private_domains{".localhost", ".local", ".internal",  ".svc",        ".default",
                                       ".consul",    ".lan",   ".home.arpa", ".localdomain"};
  const auto host = host_without_port(authority);
  const bool is_address =
      authority.starts_with('[') || host.find_first_not_of("0123456789.") == std::string::npos;
  const auto is_within = [&](const char* domain) { return host.ends_with(domain); };
  if (is_address || !host.contains('.') || std::ranges::any_of(private_domains, is_within)) return false;
  const auto colon = authority.find(':');
  return colon == std::string_view::npos ? port == 80 : authority.substr(colon + 1) == std::to_string(port);
}

}  // namespace bulwark::cluster
