// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/core/wire.hpp"
#include "bulwark/kv/core/subscription_kind.hpp"

namespace bulwark::kv {

/// Counts the subscribers of a whole cluster. Each node sends the changes of its own counts to its peers, one
/// acknowledged packet at a time. Packets may be lost but not reordered. The counts of a silent peer expire.
/// It is not thread-safe.
class subscriber_counts {
 public:
  struct packet {
    std::uint32_t peer;
    std::string bytes;
  };

  /// Other packets may share the channel if they begin with another byte.
  static constexpr char packet_mark = 1;

  subscriber_counts() = default;
  /// Creates separate counts, whose packets begin with another byte.
  explicit subscriber_counts(char mark) : mark_{mark} {}

  /// Adds or removes one subscription of a client of this node.
  void change(subscription_kind kind, std::string_view name, bool is_added);
  /// Counts the calls of change().
  [[nodiscard]] std::uint64_t revision() const { return revision_; }
  /// Returns the revision that all responsive peers have acknowledged.
  [[nodiscard]] std::uint64_t shared_revision() const;
  /// Estimates the memory that the subscriptions at this node take.
  [[nodiscard]] std::size_t own_bytes() const { return own_bytes_; }

  void set_peers(const std::vector<std::uint32_t>& peers);
  void link_changed(std::uint32_t peer, bool is_up);
  void receive(std::uint32_t peer, std::string_view bytes, instant now);
  /// Returns what must be sent now. Call it after each other change, and several times a second.
  [[nodiscard]] std::vector<packet> take_packets(instant now);

  [[nodiscard]] std::size_t subscribers_of(subscription_kind kind, std::string_view name) const;
  /// Returns how many clients get a message, those with a matching pattern included.
  [[nodiscard]] std::size_t receptions_of(std::string_view channel, bool is_sharded) const;
  [[nodiscard]] std::vector<std::string> names(subscription_kind kind) const;

 private:
  using topic = std::pair<subscription_kind, std::string>;
  using counts = std::map<topic, std::uint32_t>;

  struct outgoing {
    std::uint64_t awaited = 0;  ///< The number of the packet in flight, or 0.
    bool is_open = false;       ///< The peer has acknowledged the reset that begins a stream.
    bool is_late = false;       ///< Nobody waits for this peer.
    std::set<topic> unsent{};
    std::uint64_t sent_revision = 0;
    std::uint64_t known_revision = 0;
    instant sent_at = instant::min();
  };
  struct incoming {
    counts peer_counts{};
    instant heard_at{};
  };

  void set_count(counts& node_counts, const topic& subject, std::uint32_t count);
  void forget(std::uint32_t peer);
  void acknowledged(outgoing& stream, bool is_accepted);
  [[nodiscard]] std::string next_update(outgoing& stream, instant now);

  char mark_ = packet_mark;
  counts own_;
  counts totals_;
  std::map<std::uint32_t, outgoing> outgoing_;
  std::map<std::uint32_t, incoming> incoming_;
  std::vector<packet> replies_;
  std::uint64_t revision_ = 0;
  std::uint64_t last_packet_ = 0;
  std::size_t own_bytes_ = 0;
};

}  // namespace bulwark::kv
