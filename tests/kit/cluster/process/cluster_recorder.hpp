// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <string>

#include "bulwark/testkit/cluster_events.hpp"
#include "world/simulation.hpp"

namespace bulwark::testkit::detail {

/// Collects the events, the timeline and the log of a test cluster. It replaces spdlog's default logger while
/// it exists.
class cluster_recorder {
 public:
  explicit cluster_recorder(const simulation& world);
  ~cluster_recorder();
  cluster_recorder(const cluster_recorder&) = delete;
  cluster_recorder& operator=(const cluster_recorder&) = delete;

  /// Adds a line to the timeline.
  void note(const std::string& text);
  void record(std::uint32_t node, supervision_event event);
  void record(std::uint32_t node, const peer_change& verdict);
  void record(std::uint32_t node, const membership_group& group);
  void forget_events();

  [[nodiscard]] const cluster_events& events() const { return events_; }
  [[nodiscard]] std::string timeline() const { return timeline_.text(); }
  [[nodiscard]] std::string log() const { return log_.text(); }

 private:
  struct recent_lines {
    std::size_t lines_max;
    std::size_t dropped = 0;
    std::deque<std::string> lines{};

    void add(duration time, const std::string& line);
    [[nodiscard]] std::string text() const;
  };
  class log_sink;

  void take_witnessed_events();

  const simulation& world_;
  witness witness_;  ///< It derives the events from successive states of the group.
  cluster_events events_;
  duration forgotten_at_{};
  std::uint64_t newest_view_ = 0;
  recent_lines timeline_{500};
  recent_lines log_{10'000};
  std::shared_ptr<log_sink> sink_;
};

}  // namespace bulwark::testkit::detail
