// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/actors/core/time.hpp"

namespace bulwark::testkit::detail {

/// Owns the true time of a test cluster, and the events that happen outside its processes.
class simulation {
 public:
  explicit simulation(std::uint64_t seed) : seed_{seed} {}

  [[nodiscard]] std::uint64_t seed() const { return seed_; }
  [[nodiscard]] duration now() const { return now_; }
  void set_time(duration time) { now_ = time; }

  /// Events with the same time run in the order in which they were added.
  void after(duration delay, std::function<void()> event) { events_.emplace(now_ + delay, std::move(event)); }
  [[nodiscard]] duration next_event_time() const {
    return events_.empty() ? duration::max() : events_.begin()->first;
  }
  void run_next_event() { events_.extract(events_.begin()).mapped()(); }
  void drop_events() { events_.clear(); }

  /// Each part has its own random stream, so that leaving out one fault changes little else.
  [[nodiscard]] random_stream stream(std::string_view part, std::uint64_t number = 0) const {
    return random_stream{random_stream::at(random_stream::at(seed_) ^ stable_hash_of(part)) ^
                         random_stream::at(number)};
  }

  void trace(std::uint64_t fact) {
    trace_hash_ = random_stream::at(trace_hash_ ^ fact) + static_cast<std::uint64_t>(now_.count());
  }
  [[nodiscard]] std::uint64_t trace_hash() const { return trace_hash_; }

 private:
  const std::uint64_t seed_;
  duration now_{};
  std::multimap<duration, std::function<void()>> events_;
  std::uint64_t trace_hash_ = 0;
};

/// Draws a duration from [low, high]. It avoids floating point, so that all builds agree.
[[nodiscard]] inline duration uniform_duration(random_stream& random, duration low, duration high) {
  const auto range = static_cast<std::uint64_t>((high - low).count()) + 1;
  return low + duration{static_cast<duration::rep>(random() % range)};
}

[[nodiscard]] inline duration transfer_time(std::uint64_t bytes, std::uint64_t bytes_per_second) {
  return duration{static_cast<duration::rep>(bytes * 1'000'000'000 / bytes_per_second)};
}

[[nodiscard]] inline std::string node_name(std::uint32_t node) { return 'n' + std::to_string(node); }

[[nodiscard]] inline std::string duration_text(duration length) {
  using namespace std::chrono_literals;
  if (length % 1s == 0s) return std::to_string(length / 1s) + " s";
  if (std::chrono::abs(length) < 1ms) return std::to_string(length / 1us) + " us";
  return std::to_string(length / 1ms) + " ms";
}

}  // namespace bulwark::testkit::detail
