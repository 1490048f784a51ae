// SPDX-License-Identifier: BSD-3-Clause
#include "packet_frames.hpp"

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/actors/core/plain_bytes.hpp"
#include "runtime/basp.hpp"

namespace bulwark {

namespace {

/// The session, the channel and the length prefix take at most this many bytes.
constexpr std::size_t numbers_bytes_max = 8 + 1 + 5;

void put_fields(std::string& out, const wire::packet& packet) {
  plain_bytes::put(out, packet.session);
  plain_bytes::put(out, packet.channel);
  plain_bytes::put(out, packet.bytes);
}

}  // namespace

packet_frames::packet_frames(caf::actor_system& system, caf::actor_id from, caf::actor_id to) {
  network_bytes written;
  append_frame(system, written, from, to, caf::make_message(wire::packet{}));
  const std::string_view sample{reinterpret_cast<const char*>(written.data()), written.size()};
  std::string fields;
  put_fields(fields, {});
  BULWARK_INVARIANT(sample.ends_with(fields));
  header_ = sample.substr(0, frame_header_bytes);
  type_ = sample.substr(frame_header_bytes, sample.size() - frame_header_bytes - fields.size());
}

std::string packet_frames::frame_of(const wire::packet& packet) const {
  std::string frame;
  frame.reserve(header_.size() + type_.size() + numbers_bytes_max + packet.bytes.size());
  put_fields(frame.append(header_).append(type_), packet);
  set_payload_bytes(frame);
  return frame;
}

bool packet_frames::is_announced(std::string_view header, std::string_view lookahead) const {
  return is_same_but_for_length(header, header_) &&
         lookahead.substr(0, payload_bytes_of(header)).starts_with(type_);
}

std::optional<wire::packet> packet_frames::packet_in(std::string_view payload) const {
  using plain_bytes::take;
  payload.remove_prefix(type_.size());
  wire::packet packet;
  if (!take(payload, packet.session) || !take(payload, packet.channel) || !take(payload, packet.bytes))
    return std::nullopt;
  return packet;
}

}  // namespace bulwark
