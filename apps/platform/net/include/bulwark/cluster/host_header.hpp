// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace bulwark::cluster {

/// Returns the host of "Name:7300" or "[::1]", in lower case.
[[nodiscard]] std::string host_without_port(std::string_view authority);

/// Returns whether the host is in a comma-separated list. "*" matches every host.
[[nodiscard]] bool is_listed_host(std::string_view authority, std::string_view list);

/// Returns whether a request with this Host header may come from a web page whose DNS name was pointed at a
/// listener on `port` (DNS rebinding). Such a request has a public DNS name and that port. A reverse proxy
/// passes on its own port.
[[nodiscard]] bool may_be_dns_rebinding(std::string_view authority, std::uint16_t port);

}  // namespace bulwark::cluster
