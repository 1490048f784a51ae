// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/core/heartbeat.hpp"

#include <variant>

#include "bulwark/actors/core/wire.hpp"

namespace bulwark {

namespace {

constexpr std::uint8_t heartbeat_version = vital_fields.back().since;
constexpr std::size_t address_bytes_max = 255;

/// Visits the fields that a heartbeat of this version has, in wire order.
template <class Heartbeat, class Numbers, class Address>
void heartbeat_fields(Heartbeat& beat, std::uint8_t version, Numbers numbers, Address address) {
  numbers(beat.kind, beat.status, beat.node, beat.incarnation, beat.uptime_ms, beat.sequence, beat.sent_ns);
  for (unsigned since = 2; since <= version; ++since) {
    for (const auto& descriptor : vital_fields)
      if (descriptor.since == since)
        std::visit([&](auto field) { numbers(beat.load.*field); }, descriptor.member);
    if (since == 2) address(beat.serves_at);
  }
}

}  // namespace

std::string encode(const heartbeat& beat) {
  std::string bytes;
  wire_writer out{bytes};
  const auto numbers = [&](auto... values) { out.write(values...); };
  const auto address = [&](std::string_view text) {
    text = text.substr(0, address_bytes_max);
    out.put(static_cast<std::uint8_t>(text.size()));
    bytes += text;
  };
  out.put(heartbeat_version);
  heartbeat_fields(beat, heartbeat_version, numbers, address);
  return bytes;
}

std::optional<heartbeat> decode_heartbeat(std::string_view bytes) {
  wire_reader in{bytes};
  const auto numbers = [&](auto&... values) { in.read(values...); };
  const auto address = [&](std::string& text) {
    if (std::string_view found; in.get_bytes(found, in.take<std::uint8_t>())) text = found;
  };
  heartbeat beat;
  const auto version = in.take<std::uint8_t>();
  heartbeat_fields(beat, version, numbers, address);
  in.require(version > heartbeat_version || (version > 0 && in.left() == 0));
  in.require(beat.kind == heartbeat_kind::beat || beat.kind == heartbeat_kind::ack);
  in.require(beat.status <= node_status::restarting);
  if (!in.good()) return std::nullopt;
  return beat;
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
