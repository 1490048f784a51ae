// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "bulwark/actors/core/backoff.hpp"
#include "bulwark/consensus/core/key_extension.hpp"

namespace bulwark::consensus::keys {

/// Decides which entries of a key's outbox to send. An entry goes out only after it is saved, and after its
/// receiver has confirmed the previous one. A receiver that fails does not delay the others.
class outbox_sender {
 public:
  /// Returns the entries to send now. All entries up to `saved` are durable.
  [[nodiscard]] std::vector<outgoing> take_due(const std::vector<outgoing>& outbox, outbox_position saved,
                                               instant now);
  void on_confirmed(const outgoing& entry) { receivers_.erase({entry.service, entry.key}); }
  /// Returns how often the entry has failed.
  std::uint32_t on_failed(const outgoing& entry, instant now);
  /// Takes back an entry that take_due() has returned, and returns it again from this time on.
  void postpone(const outgoing& entry, instant until) {
    receivers_[{entry.service, entry.key}].send_at = until;
  }
  [[nodiscard]] instant next_retry() const;

  /// Returns the size of the entries for receivers that are failing, and that none of the `added` entries is
  /// for. Entries that have a position do not count as added.
  [[nodiscard]] std::size_t bytes_stuck_elsewhere(const std::vector<outgoing>& outbox,
                                                  const std::vector<outgoing>& added) const;

 private:
  struct receiver {
    instant send_at{};  ///< This is instant::max() while an entry is in flight.
    backoff delays{{.initial = std::chrono::milliseconds{50}, .max = std::chrono::seconds{10}}};
  };

  std::map<std::pair<std::string, std::string>, receiver> receivers_;
};

}  // namespace bulwark::consensus::keys
