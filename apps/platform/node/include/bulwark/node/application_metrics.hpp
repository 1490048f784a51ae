// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

/// These classes define an application's metrics. The command `metrics` prints them together with the node's
/// metrics, with the label `node`.
///
/// They are thread-safe handles. Handles with the same name share one metric, which lives until the process
/// exits. The constructors throw std::invalid_argument if the name is not valid in Prometheus, begins with
/// "bulwark_" or belongs to a metric of another type, or if 256 metrics already exist.
namespace bulwark {

struct application_metric {
  std::string help;
  std::vector<double> bounds;  ///< A counter has no bounds.
  /// Each bucket counts the values above the previous bound and up to its own. The last bucket counts all
  /// higher values.
  std::vector<std::atomic<std::uint64_t>> counts;
  std::atomic<double> sum{0};
};

class metric_counter {
 public:
  /// By convention, the name ends in "_total".
  metric_counter(const std::string& name, std::string help);
  void add(std::uint64_t count = 1) const noexcept {
    metric_->counts[0].fetch_add(count, std::memory_order_relaxed);
  }

 private:
  application_metric* metric_;
};

class metric_histogram {
 public:
  /// `bounds` holds 1 to 64 upper bounds in ascending order. The default suits durations in seconds.
  metric_histogram(const std::string& name, std::string help,
                   std::vector<double> bounds = {0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1,
                                                 2.5, 5, 10});
  /// Ignores infinity and NaN.
  void observe(double value) const noexcept;

 private:
  application_metric* metric_;
};

}  // namespace bulwark
