// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "violations.hpp"

namespace bulwark::test {

/// By how much a steady clock may be wrong; two of them differ by less than 1/1024.
inline constexpr double steady_drift = 0.00048;

/// Where one life of a node stands, in true time.
struct standpoint {
  std::uint64_t life = 0;
  instant now{};
  duration wall_error{};    ///< how far its wall clock is ahead
  std::size_t applied = 0;  ///< commands
  instant applied_at{};     ///< the last of them
  bool is_cold = true;      ///< it has applied nothing that it has stamped, and no tick that it has asked for
};

/// Holds the ends of keys against true time, within the bounds of docs/protocol.md#the-time-of-the-log. It
/// knows who stamped and applied what when, and nothing of what the clock of the log says.
class time_checker {
 public:
  explicit time_checker(violations& found) : found_{found} {}

  /// A client sends a write; the number is for the other calls.
  std::size_t on_sent(instant now, duration to_live);

  /// The next command of the log is applied for the first time.
  void on_logged(const standpoint& stamper);
  /// That command has set the key.
  void on_set(std::size_t write, instant now);
  /// The key is still there behind that command.
  void on_kept(std::size_t write);
  /// A node has applied commands, or a snapshot, behind the first `before`.
  void on_advanced(const standpoint& node, std::size_t before);

  void on_shown(std::size_t write, const standpoint& reader);
  /// Whether that is too early is checked; `how` is for the complaint.
  void on_gone(std::size_t write, instant now, const std::string& how);

  /// Its client may count on the key.
  [[nodiscard]] bool has_time_left(std::size_t write, instant now) const;
  [[nodiscard]] std::size_t logged() const { return log_.size(); }
  /// How often each thing happened.
  std::map<std::string, std::uint64_t>& seen() { return seen_; }

 private:
  struct logged_command {
    std::uint64_t life = 0;   ///< that stamped it
    std::size_t first = 0;    ///< of the commands that this life has stamped in a row
    bool is_running = false;  ///< one of them was stamped when the first had been applied there
    instant stands_for{};     ///< the log has counted the time up to here, but for what is lost
  };
  struct timed_write {
    instant sent{};
    duration to_live{};
    instant set = instant::max();
    duration lost_before{}, gained_before{};
  };

  void take_over(const standpoint& stamper);
  /// How far the reckoning of a node may be behind, if it knows the latest leader.
  [[nodiscard]] duration lag_of(const standpoint& node) const;
  [[nodiscard]] duration lag_by_wall(const standpoint& node) const;
  void expect_in_time(std::size_t write, instant now, duration lag, const std::string& how);

  violations& found_;
  std::vector<logged_command> log_;
  std::vector<timed_write> writes_;
  duration lost_{};    ///< at most, by all changes of the leader
  duration gained_{};  ///< at most, by cold leaders whose wall clocks were ahead
  /// The errors of the wall clocks that the log may go by.
  duration wall_least_{}, wall_most_{};
  std::map<std::string, std::uint64_t> seen_;
};

}  // namespace bulwark::test
