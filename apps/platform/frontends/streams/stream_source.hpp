// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "bulwark/consensus/topic.hpp"

namespace bulwark::fronts {

/// One event, formatted once for all its subscribers.
struct stream_event {
  /// `data` must be JSON on one line.
  stream_event(const std::string& name, const std::string& data)
      : for_event_source{"event: " + name + "\ndata: " + data + "\n\n"},
        for_websocket{R"({"event":")" + name + R"(","data":)" + data + '}'} {}

  [[nodiscard]] std::size_t size() const { return 128 + for_event_source.size() + for_websocket.size(); }

  std::string for_event_source, for_websocket;
};

/// Says what a client has subscribed to.
struct stream_source {
  std::string id;  ///< Clients with the same ID get the same events.
  topic channel;
  /// Returns nothing for a message that clients must not see.
  std::function<std::optional<stream_event>(const caf::message&)> format;
  std::vector<std::string> subprotocols{};  ///< If this is empty, a WebSocket client gets its first choice.
};

}  // namespace bulwark::fronts
