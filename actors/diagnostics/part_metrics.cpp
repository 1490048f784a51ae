// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/part_metrics.hpp"

#include <map>
#include <mutex>
#include <utility>

namespace bulwark {
namespace {

struct published_samples {
  std::mutex mutex;
  std::map<std::string, std::vector<metric_sample>> by_part;
};

/// It is never destroyed, because threads may still publish while the process exits.
published_samples& samples_of_process() {
  static auto& published = *new published_samples;
  return published;
}

}  // namespace

void publish_part_metrics(const std::string& part, std::vector<metric_sample> samples) {
  auto& published = samples_of_process();
  const std::lock_guard guard{published.mutex};
  published.by_part[part] = std::move(samples);
}

std::vector<metric_sample> part_metrics() {
  auto& published = samples_of_process();
  std::vector<metric_sample> result;
  const std::lock_guard guard{published.mutex};
  for (const auto& [part, samples] : published.by_part)
    result.insert(result.end(), samples.begin(), samples.end());
  return result;
}

}  // namespace bulwark
