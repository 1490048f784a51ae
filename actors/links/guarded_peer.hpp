// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "bulwark/actors/link_guard.hpp"

namespace bulwark {

/// Connects one link to the guard of its node. Either end may have no guard.
class guarded_peer {
 public:
  guarded_peer(std::shared_ptr<link_guard> guard, std::uint32_t peer)
      : guard_{std::move(guard)}, peer_{peer} {}

  [[nodiscard]] std::string statement() const { return guard_ ? guard_->statement_for(peer_) : ""; }

  /// Returns why the peer is refused, or an empty string.
  std::string check(const std::string& statement, bool is_in_session = false) {
    if (!guard_ || statement.empty()) return {};
    return guard_->check(peer_, statement, is_in_session);
  }

  void begin_session(const std::string& statement_of_peer) {
    is_mutual_ = guard_ && !statement_of_peer.empty();
    sent_revision_.reset();
  }

  /// Returns whether the statement must be sent now: once per session, and after each change.
  [[nodiscard]] bool take_change() {
    if (!is_mutual_) return false;
    const auto revision = guard_->revision();
    return std::exchange(sent_revision_, revision) != revision;
  }

 private:
  std::shared_ptr<link_guard> guard_;
  std::uint32_t peer_;
  bool is_mutual_ = false;
  std::optional<std::uint64_t> sent_revision_;
};

}  // namespace bulwark
