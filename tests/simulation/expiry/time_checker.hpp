// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "violations.hpp"

namespace bulwark::test {

/// The maximum drift of a steady clock. The rates of two clocks differ by less than 1/1024.
inline constexpr double steady_drift = 0.00048;

/// The progress of one incarnation of a node, in true time.
struct node_position {
  std::uint64_t life = 0;
  instant now{};
  duration wall_error{};    ///< How far its wall clock is ahead.
  std::size_t applied = 0;  ///< The number of applied commands.
  instant applied_at{};     ///< When it applied the last command.
  bool is_cold = true;      ///< It has applied no command that it stamped, and no tick that it requested.
};

/// Checks the expiry of keys against true time, within the bounds of docs/protocol.md#log-time. It knows when
/// each node stamped and applied each command, but never reads the log clock.
class time_checker {
 public:
  explicit time_checker(violations& found) : found_{found} {}

  /// Records that a client sends a write. Returns the number that identifies the write in the other calls.
  std::size_t on_sent(instant now, duration ttl);

  /// The next command of the log is applied for the first time.
  void on_logged(const node_position& stamper);
  /// That command has set the key.
  void on_set(std::size_t write, instant now);
  /// The key still exists after that command.
  void on_kept(std::size_t write);
  /// A node that had applied `before` commands has applied more, or a snapshot.
  void on_advanced(const node_position& node, std::size_t before);

  void on_shown(std::size_t write, const node_position& reader);
  /// Checks that the key has not expired early. `observation` goes into the text of a violation.
  void on_gone(std::size_t write, instant now, const std::string& observation);

  /// Returns whether the writer may still rely on the key.
  [[nodiscard]] bool has_time_left(std::size_t write, instant now) const;
  [[nodiscard]] std::size_t logged() const { return log_.size(); }
  /// Returns how often each event occurred.
  std::map<std::string, std::uint64_t>& seen() { return seen_; }

 private:
  struct logged_command {
    std::uint64_t life = 0;   ///< The incarnation that stamped the command.
    std::size_t first = 0;    ///< The first of the consecutive commands that this incarnation stamped.
    bool is_running = false;  ///< The incarnation stamped one of them after it had applied the first.
    instant stands_for{};     ///< The log has counted time up to this instant, except for `lost_`.
  };
  struct timed_write {
    instant sent{};
    duration ttl{};
    instant set = instant::max();
    duration lost_before{}, gained_before{};
  };

  void take_over(const node_position& stamper);
  /// Returns how far a node's estimate of log time may lag, if it knows the latest leader.
  [[nodiscard]] duration lag_of(const node_position& node) const;
  [[nodiscard]] duration lag_by_wall(const node_position& node) const;
  void expect_in_time(std::size_t write, instant now, duration lag, const std::string& observation);

  violations& found_;
  std::vector<logged_command> log_;
  std::vector<timed_write> writes_;
  duration lost_{};    ///< Upper bound of the time lost by all leader changes.
  duration gained_{};  ///< Upper bound of the time gained by cold leaders whose wall clocks were ahead.
  /// The range of errors of the wall clocks that the log may rely on.
  duration wall_error_min_{}, wall_error_max_{};
  std::map<std::string, std::uint64_t> seen_;
};

}  // namespace bulwark::test
