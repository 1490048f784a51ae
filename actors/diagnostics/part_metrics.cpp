// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/part_metrics.hpp"

#include <map>
#include <mutex>
#include <utility>

#include "bulwark/actors/simulated_process.hpp"

namespace bulwark {
namespace {

struct published_samples {
  std::mutex mutex;
  std::map<std::string, std::vector<metric_sample>> by_part;
};

}  // namespace

void publish_part_metrics(const std::string& part, std::vector<metric_sample> samples) {
  auto& published = process_local<published_samples>();
  const std::lock_guard guard{published.mutex};
  published.by_part[part] = std::move(samples);
}

std::vector<metric_sample> part_metrics() {
  auto& published = process_local<published_samples>();
  std::vector<metric_sample> result;
  const std::lock_guard guard{published.mutex};
  for (const auto& [part, samples] : published.by_part)
    result.insert(result.end(), samples.begin(), samples.end());
  return result;
}

}  // namespace bulwark
