// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <map>
#include <set>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/ids.hpp"
#include "violations.hpp"

namespace bulwark::test {

/// The clock, the network and the source of randomness that all simulated groups of a cluster share.
class shared_network {
 public:
  explicit shared_network(std::uint64_t seed) : random{seed} {}

  [[nodiscard]] instant now() const { return now_; }
  void after(duration delay, std::function<void()> action) {
    events_.emplace(now_ + delay, std::move(action));
  }
  duration up_to(duration limit) { return std::chrono::duration_cast<duration>(limit * random.next01()); }

  void transmit(consensus::node_id from, consensus::node_id to, std::function<void()> deliver) {
    if (isolated.contains(from) != isolated.contains(to) || random.next01() < loss) return;
    if (random.next01() < loss) after(up_to(std::chrono::seconds{3}), deliver);
    after(up_to(std::chrono::milliseconds{2}), std::move(deliver));
  }

  /// @pre An event is scheduled.
  void run_next() {
    auto event = events_.extract(events_.begin());
    now_ = event.key();
    event.mapped()();
  }

  random_stream random;
  violations found;
  std::set<consensus::node_id> isolated;  ///< These nodes reach only each other.
  double loss = 0;  ///< This share of the messages is lost, and the same share arrives again much later.

 private:
  instant now_{};
  std::multimap<instant, std::function<void()>> events_;
};

}  // namespace bulwark::test
