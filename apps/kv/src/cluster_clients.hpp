// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>

#include "cluster_subscribers.hpp"

namespace bulwark::kv {

/// Shares the named clients of a node with its peers, because job libraries find their workers in CLIENT
/// LIST. It uses the protocol of the subscriber counts, with a client's description in place of a channel. It
/// is thread-safe.
class cluster_clients {
 public:
  static constexpr char packet_mark = 2;

  /// `options` must outlive it.
  explicit cluster_clients(const front_options& options)
      : options_{options}, exchange_{options, {}, packet_mark} {}

  /// The changes of these two reach the peers with the next flush().
  void update(const client_record& client) { replace(client.id, describe_for_peers(client, options_.node)); }
  void remove(std::uint64_t client) { replace(client, {}); }
  /// Call it several times a second.
  void flush() { exchange_.flush(); }

  void receive(std::uint32_t peer, std::string_view packet);
  void link_changed(std::uint32_t peer, bool is_up);
  /// Returns the descriptions that the other nodes have sent.
  [[nodiscard]] std::vector<std::string> of_peers();

 private:
  void replace(std::uint64_t client, std::string description);

  const front_options& options_;
  cluster_subscribers exchange_;
  std::map<std::uint64_t, std::string> own_;  ///< The lock of `exchange_` protects it.
};

}  // namespace bulwark::kv
