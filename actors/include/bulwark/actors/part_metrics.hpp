// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <vector>

/// The metrics of the library's own application parts, such as jobs. Both functions are thread-safe.
namespace bulwark {

struct metric_sample {
  std::string name;  ///< A name that ends in "_total" is a counter, and any other a gauge.
  std::string help;
  std::string label;
  std::string label_value;
  double value = 0;
};

/// Replaces all samples of one part of this process.
void publish_part_metrics(const std::string& part, std::vector<metric_sample> samples);
[[nodiscard]] std::vector<metric_sample> part_metrics();

}  // namespace bulwark
