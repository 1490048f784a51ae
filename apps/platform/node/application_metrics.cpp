// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/node/application_metrics.hpp"

#include <algorithm>
#include <cctype>
#include <cmath>
#include <functional>
#include <map>
#include <mutex>
#include <stdexcept>
#include <utility>

#include "bulwark/actors/part_metrics.hpp"
#include "status_json.hpp"

namespace bulwark {

namespace {

constexpr std::size_t metrics_max = 256, bounds_max = 64, metric_name_max = 200;

struct metric_registry {
  std::mutex mutex;
  std::map<std::string, application_metric> by_name;
};

/// The registry is never destroyed, because threads may still update metrics while the process exits.
metric_registry& metrics_of_process() {
  static auto& registry = *new metric_registry;
  return registry;
}

application_metric* find_or_make_metric(const std::string& name, std::string help,
                                        std::vector<double> bounds) {
  const auto refuse = [&](const std::string& reason) {
    throw std::invalid_argument{"the metric \"" + name + "\" " + reason};
  };
  const auto is_letter = [](unsigned char letter) {
    return letter < 128 && (std::isalnum(letter) != 0 || letter == '_');
  };
  if (name.empty() || name.size() > metric_name_max || (name[0] >= '0' && name[0] <= '9') ||
      !std::ranges::all_of(name, is_letter) || name.starts_with("bulwark_"))
    refuse(
        "has an invalid name; use up to 200 letters, digits and _, and do not start with a digit or "
        "bulwark_");
  auto& registry = metrics_of_process();
  const std::lock_guard guard{registry.mutex};
  if (const auto known = registry.by_name.find(name); known != registry.by_name.end()) {
    if (known->second.bounds != bounds) refuse("already exists with another type or other bounds");
    return &known->second;
  }
  if (registry.by_name.size() == metrics_max) refuse("exceeds the limit of 256 metrics");
  auto& metric = registry.by_name[name];
  metric.help = std::move(help);
  metric.counts = std::vector<std::atomic<std::uint64_t>>(bounds.size() + 1);
  metric.bounds = std::move(bounds);
  return &metric;
}

std::vector<double> checked_bounds(const std::string& name, std::vector<double> bounds) {
  if (bounds.empty() || bounds.size() > bounds_max ||
      !std::ranges::all_of(bounds, [](double bound) { return std::isfinite(bound); }) ||
      std::ranges::adjacent_find(bounds, std::greater_equal{}) != bounds.end())
    throw std::invalid_argument{"the bounds of the metric \"" + name +
                                "\" must be 1 to 64 finite numbers in ascending order"};
  return bounds;
}

}  // namespace

metric_counter::metric_counter(const std::string& name, std::string help)
    : metric_{find_or_make_metric(name, std::move(help), {})} {}

metric_histogram::metric_histogram(const std::string& name, std::string help, std::vector<double> bounds)
    : metric_{find_or_make_metric(name, std::move(help), checked_bounds(name, std::move(bounds)))} {}

void metric_histogram::observe(double value) const noexcept {
  if (!std::isfinite(value)) return;
  const auto bucket = std::ranges::lower_bound(metric_->bounds, value) - metric_->bounds.begin();
  metric_->counts[static_cast<std::size_t>(bucket)].fetch_add(1, std::memory_order_relaxed);
  metric_->sum.fetch_add(value, std::memory_order_relaxed);
}

nlohmann::json node::part_metrics_json() {
  auto samples = nlohmann::json::array();
  for (const auto& [name, help, label, label_value, value] : part_metrics())
    samples.push_back(
        {{"name", name}, {"help", help}, {"label", label}, {"label_value", label_value}, {"value", value}});
  return samples;
}

nlohmann::json node::application_metrics_json() {
  auto metrics = nlohmann::json::object();
  auto& registry = metrics_of_process();
  const std::lock_guard guard{registry.mutex};
  for (const auto& [name, metric] : registry.by_name)
    metrics[name] = {{"help", metric.help},
                     {"bounds", metric.bounds},
                     {"counts", std::vector<std::uint64_t>(metric.counts.begin(), metric.counts.end())},
                     {"sum", metric.sum.load()}};
  return metrics;
}

}  // namespace bulwark
