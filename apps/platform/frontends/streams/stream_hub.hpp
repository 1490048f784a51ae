// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <map>
#include <unordered_set>

#include "event_stream.hpp"
#include "net/server.hpp"

namespace bulwark::fronts {

/// Subscribes once for all clients of a server that want the same events, and passes each event to them. Use
/// it only in the server's thread.
class stream_hub {
 public:
  explicit stream_hub(net::server& owner) : server_{owner} {}

  /// The client's first event is `missed`, because it knows nothing of the time before.
  void add(const stream_source& source, event_stream& client);
  void remove(const std::string& source_id, event_stream& client);

 private:
  struct audience {
    std::unordered_set<event_stream*> clients;
    std::shared_ptr<const void> subscription;
  };

  /// This runs in the broker. It returns false if the server's thread is too far behind.
  bool forward(const stream_source& source, const caf::message& content);
  void distribute(const std::string& source_id, const event_ptr& event);

  net::server& server_;
  std::atomic<std::size_t> posted_bytes_{0};
  /// Counts the events that any client's queue still holds.
  const std::shared_ptr<std::atomic<std::size_t>> live_bytes_ = std::make_shared<std::atomic<std::size_t>>();
  std::map<std::string, audience> audiences_;
};

}  // namespace bulwark::fronts
