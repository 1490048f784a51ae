// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "bulwark/actors/core/time.hpp"

/// Tracks the lease holders to which a replicated state has assigned work: job runners and key hosts.
///
/// A holder has one exchange (a numbered command) in flight at a time, and resends it until it is answered.
/// Its lease lasts for `holder_lease` from the moment it first sent its last answered exchange. If its
/// sequence number does not change for the longer `holder_silence`, another holder proposes to evict it. Each
/// holder measures time on its own monotonic clock, so only the rates of the clocks matter.
namespace bulwark::consensus {

inline constexpr duration holder_lease = std::chrono::seconds{3};
inline constexpr duration holder_renewal = std::chrono::milliseconds{500};
inline constexpr duration holder_silence = std::chrono::milliseconds{3500};
/// No more items are added to an exchange or its reply once it has reached this size.
inline constexpr std::size_t batch_bytes_max = 2u << 20;

struct holder {
  std::uint64_t id = 0;  ///< Each incarnation chooses a new id, which is never 0.
  std::uint32_t node = 0;
  std::uint64_t turn = 0;  ///< The sequence number of the latest exchange, starting at 1.

  friend bool operator==(const holder&, const holder&) = default;
};

enum class exchange_is : std::uint8_t {
  fresh,
  repeated,  ///< The state must answer the exchange again without changing anything.
  outdated,  ///< The holder was evicted, or has sent a later exchange.
};

/// The replicated table of lease holders.
struct lease_table {
  std::map<std::uint64_t, holder> holders{};

  /// Classifies an exchange by its sequence number, and records that number if it is the next one.
  exchange_is admit(const holder& sender);
  /// Evicts a holder. Returns false if it is unknown or its sequence number has changed.
  bool dismiss(const holder& silent);
};
using roll_call = lease_table;  ///< Release 0.2.0 used this name.

/// Measures how long each holder has gone without renewing its lease. It is not thread-safe.
class silence_watch {
 public:
  /// Records the holders that a reply of the state has listed. An observer that could not reach the state
  /// cannot tell whether the others could. The gap between two calls therefore counts as one second at most,
  /// and a gap longer than a lease restarts the measurement.
  void saw(const std::vector<holder>& holders, instant now);

  /// Returns the holders that should be evicted.
  [[nodiscard]] std::vector<holder> silent() const;

 private:
  struct watched {
    holder last_seen;
    duration silent_for{};
  };
  std::map<std::uint64_t, watched> watched_;
  instant last_observed_at_{};
};

}  // namespace bulwark::consensus
