// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <functional>

#include "bulwark/consensus/core/key_messages.hpp"

namespace bulwark::consensus::keys {

/// Chooses the hosts whose keys move without waiting for their leases. Only hosts that allow this are
/// watched, so a wrong choice fails requests but breaks no guarantee.
class takeover_watch {
 public:
  /// A host that is handing a partition over sends an exchange far more often than this.
  static constexpr duration handover_silence_max = std::chrono::seconds{1};

  /// `sent_at` is the time of the exchange that `reply` answers.
  void on_view(const view& reply, const holder& self, instant sent_at, instant now) {
    std::vector<watched_host> current;
    for (const auto& other : reply.hosts) {
      if (other.id == self.id || std::ranges::count(reply.extension.preemptible_hosts, other.id) == 0)
        continue;
      const auto known = std::ranges::find(others_, other, &watched_host::host);
      current.push_back({other, known == others_.end() ? now : known->unchanged_since});
    }
    others_ = std::move(current);
    own_node_ = self.node;
    observed_at_ = sent_at;
  }

  /// A node that restarts quickly never seems lost. In the root, its new host then replaces the old one. In a
  /// partition it has no new host, so the leader goes by the silence of the old one.
  [[nodiscard]] std::vector<holder> to_preempt(bool leads_partition,
                                               const std::function<bool(std::uint32_t node)>& is_lost) const {
    std::vector<holder> chosen;
    for (const auto& [host, unchanged_since] : others_) {
      const bool has_stalled = leads_partition && observed_at_ - unchanged_since >= handover_silence_max;
      if (host.node == own_node_ || has_stalled || is_lost(host.node)) chosen.push_back(host);
    }
    return chosen;
  }

 private:
  struct watched_host {
    holder host;
    instant unchanged_since;
  };

  std::vector<watched_host> others_;
  std::uint32_t own_node_ = 0;
  instant observed_at_{};
};

}  // namespace bulwark::consensus::keys
