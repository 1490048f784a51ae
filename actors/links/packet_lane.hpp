// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <cstdint>
#include <memory>

#include "link_messages.hpp"
#include "links/pacing/frame_pacer.hpp"
#include "packet_frames.hpp"

namespace bulwark {

/// Brings packets of a link to its other end past CAF's actor for connections: they go to the socket in the
/// thread that has them, as the messages of CAF that they would have been. Else the thread of the network
/// would have to be woken for each.
///
/// Thread-safe.
class packet_lane {
 public:
  packet_lane(std::shared_ptr<frame_pacer> output, const caf::actor& from, const caf::actor& to)
      : output_{std::move(output)}, frames_{from->home_system(), from.id(), to.id()} {}

  /// False: the connection is over, and nothing was sent.
  bool send(const wire::packet& packet, bool is_urgent, instant now) const {
    return output_->write(is_urgent ? traffic_class::urgent : traffic_class::packets,
                          frames_.frame_of(packet), now);
  }

  [[nodiscard]] const std::shared_ptr<frame_pacer>& pacer() const { return output_; }

 private:
  const std::shared_ptr<frame_pacer> output_;
  const packet_frames frames_;
};

/// To the link that looked for one. None: there is no connection, or it is one of CAF's own.
struct lane_found {
  std::uint64_t session = 0;
  std::shared_ptr<const packet_lane> lane;
};

/// Sends `link` a lane_found once all that `link` has sent to `remote` so far is on its way, so that what
/// goes by the lane is behind it. From then on the packets of `remote` come past that actor, too.
void find_lane(const caf::actor& link, const caf::actor& remote, std::uint64_t session);

}  // namespace bulwark

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::lane_found)
