// SPDX-License-Identifier: BSD-3-Clause
#include "time_checker.hpp"

#include <algorithm>

namespace bulwark::test {

using namespace std::chrono_literals;

namespace {

constexpr duration rounding = 2ms;

duration drift_in(duration span) { return std::chrono::ceil<duration>(span * steady_drift * 1.001); }

std::string in_ms(duration span) {
  return std::to_string(std::chrono::duration<double, std::milli>{span}.count()) + " ms";
}

}  // namespace

std::size_t time_checker::on_sent(instant now, duration ttl) {
  writes_.push_back({now, ttl});
  return writes_.size() - 1;
}

void time_checker::on_logged(const node_position& stamper) {
  if (log_.empty() || log_.back().life != stamper.life) {
    if (!log_.empty()) take_over(stamper);
    log_.push_back({stamper.life, log_.size(), false, stamper.now});
  } else {
    auto& next = log_.emplace_back(logged_command{log_.back()});
    if (stamper.applied > next.first && stamper.now >= next.stands_for) {
      next.is_running = true;
      next.stands_for = stamper.now;
      wall_error_min_ = wall_error_max_ = stamper.wall_error;
    }
  }
  wall_error_min_ = std::min(wall_error_min_, stamper.wall_error);
  wall_error_max_ = std::max(wall_error_max_, stamper.wall_error + (stamper.now - log_.back().stands_for));
}

void time_checker::take_over(const node_position& stamper) {
  const auto& last = log_.back();
  const bool has_all = stamper.applied == log_.size();
  const bool knows_leader = has_all || (stamper.applied > last.first && log_[stamper.applied - 1].is_running);
  const auto unseen = stamper.now - stamper.applied_at;
  auto lost = knows_leader ? lag_of(stamper) + std::min<duration>(unseen, 1s) / 16 + unseen / 512
                           : std::max(stamper.now - last.stands_for, duration{});
  if (stamper.is_cold) {
    lost = std::min(lost, lag_by_wall(stamper));
    gained_ += std::max(stamper.wall_error - wall_error_min_, duration{});
  }
  lost_ += lost + rounding;
  if (stamper.is_cold) {
    ++seen_["a cold node takes over"];
  } else if (has_all) {
    ++seen_["a node takes over that has applied all"];
  } else if (knows_leader) {
    ++seen_["a node takes over that has missed commands"];
  } else {
    ++seen_["a node takes over that has missed a leader"];
  }
  if (stamper.now - last.stands_for > 30s) ++seen_["a node takes over after a long silence"];
}

duration time_checker::lag_of(const node_position& node) const {
  const auto& last = log_[node.applied - 1];
  return last.life == node.life ? duration{} : node.applied_at - last.stands_for;
}

duration time_checker::lag_by_wall(const node_position& node) const {
  return std::max(wall_error_max_ - node.wall_error, duration{}) + 42ms;
}

void time_checker::on_advanced(const node_position& node, std::size_t before) {
  if (node.applied == 0) return;
  const auto& last = log_[node.applied - 1];
  if (last.life == node.life && before <= last.first) lost_ += node.now - log_[last.first].stands_for;
}

void time_checker::on_set(std::size_t write, instant now) {
  auto& timing = writes_[write];
  timing = {timing.sent, timing.ttl, now, lost_, gained_};
}

void time_checker::on_kept(std::size_t write) {
  expect_in_time(write, log_.back().stands_for, {}, "is in the state");
}

void time_checker::on_shown(std::size_t write, const node_position& reader) {
  auto lag = lag_of(reader);
  if (reader.is_cold && reader.applied == log_.size()) lag = std::min(lag, lag_by_wall(reader));
  expect_in_time(write, reader.now, lag + drift_in(reader.now - reader.applied_at) * 2, "is read");
}

void time_checker::expect_in_time(std::size_t write, instant now, duration lag,
                                  const std::string& observation) {
  const auto& timing = writes_[write];
  const auto late = now - timing.set - timing.ttl;
  const auto allowed = lost_ - timing.lost_before + lag + drift_in(now - timing.set) + rounding;
  if (late > allowed)
    found_.add("late: write " + std::to_string(write) + " " + observation + " " + in_ms(late) +
               " past its time; expected at most " + in_ms(allowed));
}

bool time_checker::has_time_left(std::size_t write, instant now) const {
  const auto& timing = writes_[write];
  return timing.sent + timing.ttl - now > gained_ - timing.gained_before + drift_in(timing.ttl);
}

void time_checker::on_gone(std::size_t write, instant now, const std::string& observation) {
  const auto& timing = writes_[write];
  if (has_time_left(write, now))
    found_.add("early: write " + std::to_string(write) + " " + observation + " " +
               in_ms(timing.sent + timing.ttl - now) + " before its time");
  if (gained_ > timing.gained_before) {
    ++seen_["a key is gone, by a wall clock that was ahead at a cold start"];
  } else if (lost_ > timing.lost_before) {
    ++seen_["a key is gone, under another leader"];
  } else {
    ++seen_["a key is gone, under the same leader"];
  }
}

}  // namespace bulwark::test
