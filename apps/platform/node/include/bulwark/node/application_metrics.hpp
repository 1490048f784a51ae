// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

/// What an application measures; the command `metrics` prints it beside the node's, with the label `node`.
///
/// All are thread-safe handles: those made with the same name count together, until the process ends. The
/// constructors throw std::invalid_argument for a name that Prometheus does not take, that begins with
/// "bulwark_" or is one of another kind, and beyond 256 names.
namespace bulwark {

struct application_metric {
  std::string help;
  std::vector<double> bounds;  ///< empty: a counter
  /// Of values up to each bound and above the one before; the last has all higher ones.
  std::vector<std::atomic<std::uint64_t>> counts;
  std::atomic<double> sum{0};
};

class metric_counter {
 public:
  /// By custom the name ends in "_total".
  metric_counter(const std::string& name, std::string help);
  void add(std::uint64_t count = 1) const noexcept {
    kept_->counts[0].fetch_add(count, std::memory_order_relaxed);
  }

 private:
  application_metric* kept_;
};

class metric_histogram {
 public:
  /// 1 to 64 upper bounds that ascend; the default suits seconds.
  metric_histogram(const std::string& name, std::string help,
                   std::vector<double> bounds = {0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1,
                                                 2.5, 5, 10});
  /// What is no finite number is left out.
  void observe(double value) const noexcept;

 private:
  application_metric* kept_;
};

}  // namespace bulwark
