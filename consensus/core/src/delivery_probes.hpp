// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "output.hpp"
#include "roster.hpp"

namespace bulwark::consensus {

/// Tells a message that is lost from one that is only slow, so that nothing large is ever sent twice in vain.
///
/// A probe travels behind all earlier messages to a peer, and its answer behind all that the peer has to say
/// to them. Whatever is still unanswered when the probe returns will stay so. A timeout cannot tell that: it
/// fires just when the path is overloaded, and the repetition then adds to the load.
///
/// Safety does not depend on any of this. On a network that reorders messages, a probe may cause a needless
/// repetition. So may an earlier release, which answers a probe at once, as it does any beat.
class delivery_probes {
 public:
  /// Stands for all messages that were sent before it was taken.
  enum class mark : std::uint64_t {};

  /// Every beat of this node has `beat_bits`.
  delivery_probes(const roster& group, duration interval, std::uint64_t beat_bits, output& out)
      : roster_{group}, interval_{interval}, beat_bits_{beat_bits}, out_{out}, peers_(node_set::capacity) {}

  [[nodiscard]] mark take_mark() const { return mark{last_number_ + 1}; }
  /// Returns whether a probe behind the mark has returned from the peer.
  [[nodiscard]] bool has_returned(std::size_t peer, mark sent) const {
    return mark{peers_[peer].returned} >= sent;
  }
  /// Returns the same, and otherwise sends a probe, unless the last one is recent.
  bool check(std::size_t peer, mark sent, instant now);
  void on_answer(std::size_t peer, std::uint64_t number);

  /// Takes a peer's probe, whose `round` the answer repeats.
  void on_probe(std::size_t peer, std::uint64_t round);
  /// Answers the probes whose earlier messages are dealt with. `is_busy(peer)` says whether something is
  /// still being read for the peer. A replica that cannot write has no answers to wait for.
  template <class IsBusy>
  void answer_probes(bool is_writable, const IsBusy& is_busy) {
    for (std::size_t peer = 0; owed_.size() > 0 && peer < roster_.size(); ++peer)
      if (owed_.has(peer) && (!is_writable || (out_.durable() >= peers_[peer].owed_write && !is_busy(peer))))
        answer(peer);
  }

  /// The index means another node from now on.
  void forget(std::size_t peer);

 private:
  struct peer_probes {
    std::uint64_t returned = 0;
    std::optional<instant> sent_at;
    std::uint64_t owed_round = 0;
    std::uint64_t owed_write = 0;  ///< The answer waits for this write, as the votes before it do.
  };

  void answer(std::size_t peer);

  const roster& roster_;
  const duration interval_;
  const std::uint64_t beat_bits_;
  output& out_;
  std::vector<peer_probes> peers_;
  node_set owed_;
  std::uint64_t last_number_ = 0;
};

}  // namespace bulwark::consensus
