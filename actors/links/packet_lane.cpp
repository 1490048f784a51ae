// SPDX-License-Identifier: BSD-3-Clause
#include "packet_lane.hpp"

#include <caf/all.hpp>
#include <caf/io/all.hpp>
#include <utility>

#include "links/tcp/tcp_stream.hpp"
#include "runtime/basp.hpp"

namespace bulwark {

namespace {

/// About what the message of CAF around the bytes of a packet takes.
constexpr std::size_t around_bytes = 128;

/// In the network's thread.
void tell_lane(const caf::actor& link, const caf::actor& remote, std::uint64_t session) {
  lane_found found{session, nullptr};
  if (const auto connection = connection_to(remote.node(), basp_of(link->home_system())))
    if (auto output = output_of(*connection))
      found.lane = std::make_shared<const packet_lane>(std::move(output), link, remote);
  caf::anon_send(link, std::move(found));
}

}  // namespace

bool packet_lane::send(wire::packet packet) const {
  network_bytes frame;
  frame.reserve(packet.bytes.size() + around_bytes);
  append_frame(system_, frame, from_, to_, caf::make_message(std::move(packet)));
  return output_->write({reinterpret_cast<const char*>(frame.data()), frame.size()});
}

void find_lane(const caf::actor& link, const caf::actor& remote, std::uint64_t session) {
  auto& network = link->home_system().middleman().backend();
  // Twice: what CAF's broker was sent before is written by the first, and goes out before the second.
  network.post([&network, link, remote, session] {
    network.post([link, remote, session] { tell_lane(link, remote, session); });
  });
}

}  // namespace bulwark
