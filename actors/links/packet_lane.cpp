// SPDX-License-Identifier: BSD-3-Clause
#include "packet_lane.hpp"

#include <caf/all.hpp>
#include <caf/io/all.hpp>
#include <utility>

#include "bulwark/actors/actor_as.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "links/pacing/paced_scribe.hpp"
#include "runtime/basp.hpp"
#include "runtime/elements.hpp"

namespace bulwark {

namespace {

/// Hands a link the packets of its other end, as CAF would. Keeps neither alive.
class packet_interceptor final : public frame_interceptor {
 public:
  packet_interceptor(const caf::actor& link, const caf::actor& remote)
      : link_{link.address()},
        remote_{remote.address()},
        frames_{link->home_system(), remote.id(), link.id()} {}

  /// To a link that has ended CAF has something to say.
  bool wants(std::string_view header, std::string_view behind) const override {
    return frames_.is_announced(header, behind) && caf::actor_cast<caf::strong_actor_ptr>(link_);
  }

  bool take(std::string_view payload, detail::host_of_caf* host) const override {
    auto packet = frames_.packet_in(payload);
    if (!packet) return false;
    if (const auto link = caf::actor_cast<caf::strong_actor_ptr>(link_))
      link->enqueue(new_element(caf::actor_cast<caf::strong_actor_ptr>(remote_), caf::make_message_id(),
                                caf::make_message(std::move(*packet))),
                    host);
    return true;
  }

 private:
  const caf::actor_addr link_;
  const caf::actor_addr remote_;
  const packet_frames frames_;
};

/// A simulation runs the broker and the network's other work in any order.
bool is_broker_busy(caf::actor_system& system) {
  const auto broker = basp_of(system);
  auto& mailbox = actor_as<caf::scheduled_actor>(broker)->mailbox();
  return !mailbox.closed() && !mailbox.blocked();
}

/// In the network's thread.
void tell_lane(const caf::actor& link, const caf::actor& remote, std::uint64_t session) {
  if (is_simulated() && is_broker_busy(link->home_system())) return find_lane(link, remote, session);
  lane_found found{session, nullptr};
  if (const auto connection = connection_to(remote.node(), basp_of(link->home_system())))
    if (const auto ways = ways_of(*connection)) {
      found.lane = std::make_shared<const packet_lane>(ways->output, link, remote);
      ways->taker = std::make_shared<const packet_interceptor>(link, remote);
    }
  caf::anon_send(link, std::move(found));
}

}  // namespace

void find_lane(const caf::actor& link, const caf::actor& remote, std::uint64_t session) {
  auto& network = link->home_system().middleman().backend();
  // Twice: what CAF's broker was sent before is written by the first, and goes out before the second.
  network.post([&network, link, remote, session] {
    network.post([link, remote, session] { tell_lane(link, remote, session); });
  });
}

}  // namespace bulwark
