// SPDX-License-Identifier: BSD-3-Clause
#include "parsed_url.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <stdexcept>

#include "frontends/url_text.hpp"

namespace bulwark::fronts {

namespace {

/// Many servers decode a path, slashes included, before they resolve its dots.
bool has_escaped_dot_segment(std::string_view target) {
  for (auto path = take_until(target, '?'); !path.empty();) {
    const auto segment = take_until(path, '/');
    if (!segment.contains('%')) continue;
    auto decoded = '/' + percent_decode(segment, false) + '/';
    std::ranges::replace(decoded, '\\', '/');
    if (decoded.contains("/./") || decoded.contains("/../")) return true;
  }
  return false;
}

}  // namespace

parsed_url::parsed_url(std::string_view url) {
  const auto require = [](bool holds, const std::string& problem) {
    if (!holds) throw std::invalid_argument{"the URL " + problem};
  };
  require(url.size() <= 16u << 10, "is longer than 16 KiB");
  require(std::ranges::all_of(url, [](char character) { return character > ' ' && character <= '~'; }),
          "has a character that must be percent-encoded");
  url = url.substr(0, url.find('#'));
  const auto scheme = take_until(url, ':');
  uses_tls = equal_ignoring_case(scheme, "https");
  require((uses_tls || equal_ignoring_case(scheme, "http")) && url.starts_with("//"),
          "must begin with http:// or https://");
  url.remove_prefix(2);
  auto address = url.substr(0, url.find_first_of("/?"));
  authority = address;
  target = url.substr(address.size());
  if (!target.starts_with('/')) target.insert(0, 1, '/');
  require(!has_escaped_dot_segment(target),
          "has an escaped \".\" or \"..\" in its path, which would name another path");
  require(!address.contains('@'), "contains credentials; send an Authorization header instead");
  if (address.starts_with('[')) {
    host = take_until(address, ']').substr(1);
    require(take_until(address, ':').empty(), "has an invalid IPv6 address");
  } else {
    host = take_until(address, ':');
  }
  require(!host.empty(), "has no host");
  port = address;
  if (port.empty()) port = uses_tls ? "443" : "80";
  std::uint16_t number = 0;
  const auto* end = std::from_chars(port.data(), port.data() + port.size(), number).ptr;
  require(number != 0 && end == port.data() + port.size(), "has an invalid port");
}

}  // namespace bulwark::fronts
