// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/core/heartbeat.hpp"

#include <variant>

#include "bulwark/actors/core/wire.hpp"

namespace bulwark {

namespace {

constexpr std::uint8_t heartbeat_version = vital_fields.back().since;
constexpr std::size_t address_bytes_max = 255;

/// The fields of a heartbeat of this version, in their order.
template <class Heartbeat, class Numbers, class Address>
void heartbeat_fields(Heartbeat& x, std::uint8_t version, Numbers numbers, Address address) {
  numbers(x.kind, x.status, x.node, x.incarnation, x.uptime_ms, x.sequence, x.sent_ns);
  for (unsigned since = 2; since <= version; ++since) {
    for (const auto& one : vital_fields)
      if (one.since == since) std::visit([&](auto field) { numbers(x.load.*field); }, one.member);
    if (since == 2) address(x.serves_at);
  }
}

}  // namespace

std::string encode(const heartbeat& what) {
  std::string bytes;
  wire_writer out{bytes};
  const auto numbers = [&](auto... all) { out.write(all...); };
  const auto address = [&](std::string_view text) {
    text = text.substr(0, address_bytes_max);
    out.put(static_cast<std::uint8_t>(text.size()));
    bytes += text;
  };
  out.put(heartbeat_version);
  heartbeat_fields(what, heartbeat_version, numbers, address);
  return bytes;
}

std::optional<heartbeat> decode_heartbeat(std::string_view bytes) {
  wire_reader in{bytes};
  const auto numbers = [&](auto&... all) { in.read(all...); };
  const auto address = [&](std::string& text) {
    if (std::string_view found; in.get_bytes(found, in.take<std::uint8_t>())) text = found;
  };
  heartbeat what;
  const auto version = in.take<std::uint8_t>();
  heartbeat_fields(what, version, numbers, address);
  in.require(version > heartbeat_version || (version > 0 && in.left() == 0));
  in.require(what.kind == heartbeat_kind::beat || what.kind == heartbeat_kind::ack);
  in.require(what.status <= node_status::restarting);
  if (!in.good()) return std::nullopt;
  return what;
}

const char* to_string(node_status status) noexcept {
  switch (status) {
    case node_status::draining: return "draining";
    case node_status::recovering: return "recovering";
    case node_status::restarting: return "restarting";
    case node_status::normal: break;
  }
  return "normal";
}

}  // namespace bulwark
