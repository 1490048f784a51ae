// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "bulwark/actors/core/time.hpp"

/// Who holds work that a replicated state has handed out: the runners of jobs, the hosts of keys.
///
/// A holder has one exchange with the state under way at a time, and sends it again until it is answered. It
/// may act for `holder_lease` from when it first sent the last one that was. Another holder has it dismissed
/// after seeing the same turn of it for longer than that. Each measures on its own monotonic clock, so only
/// the rates of clocks matter.
namespace bulwark::consensus {

inline constexpr duration holder_lease = std::chrono::seconds{3};
inline constexpr duration holder_renewal = std::chrono::milliseconds{500};
inline constexpr duration holder_silence = std::chrono::milliseconds{3500};
/// An exchange or its answer takes no more once it has so many.
inline constexpr std::size_t batch_bytes_max = 2u << 20;

struct holder {
  std::uint64_t id = 0;  ///< drawn by each incarnation; never 0
  std::uint32_t node = 0;
  std::uint64_t turn = 0;  ///< of its latest exchange, from 1

  friend bool operator==(const holder&, const holder&) = default;
};

enum class exchange_is : std::uint8_t {
  fresh,
  repeated,  ///< answer it again, and change nothing
  outdated,  ///< its holder was dismissed, or has sent a later one
};

/// The part that is replicated.
struct lease_table {
  std::map<std::uint64_t, holder> holders{};

  exchange_is admit(const holder& who);
  /// False if it is not there, or has had another turn since.
  bool dismiss(const holder& silent);
};
using roll_call = lease_table;  ///< Release 0.2.0 used this name.

/// What one holder sees of the others. Not thread-safe.
class silence_watch {
 public:
  /// The state has named these. Whoever could not reach the state cannot tell whether others could: the time
  /// between two calls counts for a second at most, and after one longer than a lease it counts anew.
  void saw(const std::vector<holder>& all, instant now);

  /// Those that are to be dismissed.
  [[nodiscard]] std::vector<holder> silent() const;

 private:
  struct watched {
    holder who;
    duration silent_for{};
  };
  std::map<std::uint64_t, watched> all_;
  instant last_{};
};

}  // namespace bulwark::consensus
