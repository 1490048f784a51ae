// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::test {

/// A link, disk or processor of finite speed, with an unbounded queue in front of it. It serves its work in
/// order, except that urgent work waits only for the piece that is being served.
class bottleneck {
 public:
  struct speed {
    std::uint64_t bytes_per_second = 0;  ///< With 0, the size of the work does not matter.
    duration time_per_item{};
  };
  /// Runs the function after the delay.
  using scheduler = std::function<void(duration, std::function<void()>)>;

  bottleneck(scheduler after, speed normal) : after_{std::move(after)}, speed_{normal} {}

  /// A new speed also applies to the work that is already waiting.
  void set_speed(speed changed) { speed_ = changed; }
  void add(std::size_t bytes, bool is_urgent, std::function<void()> on_done);
  [[nodiscard]] bool is_idle() const { return !is_serving_; }

 private:
  struct item {
    std::size_t bytes_left;
    std::function<void()> on_done;
  };

  [[nodiscard]] duration time_for(std::size_t bytes) const;
  void serve();

  scheduler after_;
  speed speed_;
  std::deque<item> urgent_, ordinary_;
  bool is_serving_ = false;
};

}  // namespace bulwark::test
