// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace bulwark {

/// Decides whether the process at the other end of a link may act as that node. Both ends exchange opaque
/// statements before any packet passes, and again whenever they change. A peer without a guard is not
/// checked. Implementations are thread-safe.
class link_guard {
 public:
  virtual ~link_guard() = default;

  /// Returns what this process states about itself and about the peer. It is never empty.
  [[nodiscard]] virtual std::string statement_for(std::uint32_t peer) const = 0;
  /// Returns a number that changes when the statements must be sent again.
  [[nodiscard]] virtual std::uint64_t revision() const = 0;
  /// Returns why the peer is refused, or an empty string. A statement that arrives within a session proves
  /// that its sender is alive. One in a handshake may have been delayed.
  [[nodiscard]] virtual std::string check(std::uint32_t peer, std::string_view statement,
                                          bool is_in_session) = 0;
};

}  // namespace bulwark
