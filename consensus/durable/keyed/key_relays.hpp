// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::consensus::keys {

/// Chooses a third node that carries requests to a host which this node cannot reach.
///
/// Mostly such a host is dead, and nobody reaches it. So a small probe must return first, and the requests
/// wait until then.
class key_relays {
 public:
  /// Names a node, or the leader of a partition.
  enum class destination : std::uint64_t {};
  [[nodiscard]] static destination node(std::uint32_t number) { return destination{number}; }
  [[nodiscard]] static destination partition(std::uint32_t index) {
    return destination{std::uint64_t{1} << 32 | index};
  }

  /// Returns the node that is known to reach the destination, or 0.
  [[nodiscard]] std::uint32_t relay_to(destination target) const;
  [[nodiscard]] bool is_probe_due(destination target, instant now) const;
  /// Returns which of the `candidates` to probe. They take turns. Returns 0 if there is none.
  [[nodiscard]] std::uint32_t begin_probe(destination target, const std::vector<std::uint32_t>& candidates,
                                          instant now);
  /// `relay` is 0 if the probe has failed.
  void end_probe(destination target, std::uint32_t relay, instant now);
  /// Stops using a relay that has failed a request.
  void distrust(std::uint32_t relay);

  /// Returns the way on which requests for the key are in flight: a relay, or 0 for the direct link. A later
  /// request on another way could overtake them.
  [[nodiscard]] std::optional<std::uint32_t> way_of(const std::string& key) const;
  void on_sent(const std::string& key, std::uint32_t relay);
  void on_returned(const std::string& key);

 private:
  struct route {
    std::uint32_t relay = 0;
    std::uint32_t failures = 0;
    std::size_t probes = 0;
    instant next_probe{};
  };
  struct key_in_flight {
    std::uint32_t relay = 0;
    std::size_t requests = 0;
  };

  std::map<destination, route> routes_;
  std::unordered_map<std::string, key_in_flight> keys_;
};

}  // namespace bulwark::consensus::keys
