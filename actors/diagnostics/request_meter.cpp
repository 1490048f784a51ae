// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/request_meter.hpp"

#include <algorithm>
#include <map>
#include <mutex>

#include "bulwark/actors/simulated_process.hpp"

namespace bulwark::request_tracing {

namespace {

constexpr std::size_t meters_max = 512;

struct meter_registry {
  std::mutex mutex;
  std::map<std::pair<std::string, std::string>, request_meter> meters;
  std::map<std::string, std::size_t> counts_by_kind;
};

}  // namespace

request_meter& request_meter::of(const std::string& kind, const std::string& name) {
  auto& registry = process_local<meter_registry>();
  const std::lock_guard guard{registry.mutex};
  std::pair key{kind, name};
  if (registry.counts_by_kind[kind] >= meters_max && !registry.meters.contains(key)) key.second = "other";
  const auto [entry, is_new] = registry.meters.try_emplace(key);
  if (is_new) {
    std::tie(entry->second.kind, entry->second.name) = key;
    ++registry.counts_by_kind[kind];
  }
  return entry->second;
}

std::vector<const request_meter*> request_meter::all() {
  auto& registry = process_local<meter_registry>();
  const std::lock_guard guard{registry.mutex};
  std::vector<const request_meter*> meters;
  meters.reserve(registry.meters.size());
  for (const auto& [key, meter] : registry.meters) meters.push_back(&meter);
  return meters;
}

void request_meter::observe(duration length, bool is_refused, bool has_failed) {
  const auto seconds = std::chrono::duration<double>{length}.count();
  ++counts[std::ranges::lower_bound(bounds_seconds, seconds) - bounds_seconds.begin()];
  total_microseconds += length / std::chrono::microseconds{1};
  if (has_failed) {
    ++failed;
  } else if (is_refused) {
    ++refused;
  } else {
    ++succeeded;
  }
}

}  // namespace bulwark::request_tracing
