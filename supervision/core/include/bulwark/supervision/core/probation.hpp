// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>

#include "bulwark/actors/core/time.hpp"

namespace bulwark {

/// Decides for how long a node that has been sick is not trusted. The time doubles with each relapse, and a
/// node that stays well for long enough starts afresh.
///
/// Source: Villamizar, Chandra and Govindan, "BGP Route Flap Damping" (RFC 2439)
/// Owner:  One node_health owns it. It is not thread-safe.
class probation {
 public:
  static constexpr duration length_min = std::chrono::seconds{10};
  static constexpr duration length_max = std::chrono::seconds{320};
  /// Earlier trouble is forgotten this long after the last of it, or after its probation.
  static constexpr duration memory = std::chrono::minutes{2};
  /// Symptoms that follow each other within this time are one illness.
  static constexpr duration illness_gap = std::chrono::seconds{5};

  /// Records an outage of the node. The first one is excused, because anything can happen once.
  void on_outage(instant now);
  /// Records a symptom of a lasting fault, such as a slow disk. The probation counts from the last one.
  void on_symptom(instant now);

  [[nodiscard]] bool is_active(instant now) const { return ends_at_ && now < *ends_at_; }
  /// @pre is_active(now)
  [[nodiscard]] duration remaining(instant now) const { return *ends_at_ - now; }

 private:
  [[nodiscard]] bool remembers(instant now) const { return ends_at_ && now < *ends_at_ + memory; }
  void lengthen(instant now);

  duration length_{};
  std::optional<instant> ends_at_;
  std::optional<instant> last_symptom_;
};

}  // namespace bulwark
