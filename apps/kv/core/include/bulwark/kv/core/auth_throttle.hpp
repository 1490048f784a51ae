// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/kv/core/server_view.hpp"

namespace bulwark::kv {

/// Records the recent denials of one node, and delays logins from hosts that sent wrong passwords. It is not
/// thread-safe.
class auth_throttle {
 public:
  static constexpr std::size_t denials_max = 128;
  static constexpr std::size_t hosts_max = 4096;  ///< All further hosts are treated as one host.
  /// After this many wrong passwords, each within a minute of the last, the logins of a host are spaced out.
  static constexpr std::uint64_t free_failures = 3;
  static constexpr duration spacing = std::chrono::milliseconds{100};
  static constexpr duration wait_max = std::chrono::seconds{5};

  void note(denied_attempt attempt, instant now);
  /// Reserves the next login slot of the client's host. See server_view::login_turn().
  [[nodiscard]] std::optional<duration> turn_of(const client_record& client, instant now);

  /// Returns the recorded denials, newest first.
  [[nodiscard]] std::vector<denied_attempt> denials(instant now) const;
  void forget_denials() { denials_.clear(); }

 private:
  struct suspect {
    std::uint64_t failures = 0;
    instant last_failure{};
    instant next_turn{};
  };

  [[nodiscard]] std::string host_of(const client_record& client) const;

  std::deque<std::pair<instant, denied_attempt>> denials_;
  std::map<std::string, suspect> suspects_;
};
using door_log = auth_throttle;  ///< Release 0.2.0 used this name.

}  // namespace bulwark::kv
