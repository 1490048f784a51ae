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

struct all_metrics {
  std::mutex mutex;
  std::map<std::string, application_metric> by_name;
};

/// Never destroyed, as threads may still count while the process ends.
all_metrics& metrics_of_process() {
  static auto& all = *new all_metrics;
  return all;
}

application_metric* find_or_make_metric(const std::string& name, std::string help,
                                        std::vector<double> bounds) {
  const auto refuse = [&](const std::string& why) {
    throw std::invalid_argument{"the metric \"" + name + "\" " + why};
  };
  const auto is_letter = [](unsigned char one) {
    return one < 128 && (std::isalnum(one) != 0 || one == '_');
  };
  if (name.empty() || name.size() > metric_name_max || (name[0] >= '0' && name[0] <= '9') ||
      !std::ranges::all_of(name, is_letter) || name.starts_with("bulwark_"))
    refuse("cannot be called so; expected letters, digits and _, and neither a digit nor bulwark_ in front");
  auto& all = metrics_of_process();
  const std::lock_guard guard{all.mutex};
  if (const auto known = all.by_name.find(name); known != all.by_name.end()) {
    if (known->second.bounds != bounds) refuse("is there already, of another kind or with other bounds");
    return &known->second;
  }
  if (all.by_name.size() == metrics_max) refuse("is one too many; expected at most 256");
  auto& made = all.by_name[name];
  made.help = std::move(help);
  made.counts = std::vector<std::atomic<std::uint64_t>>(bounds.size() + 1);
  made.bounds = std::move(bounds);
  return &made;
}

std::vector<double> checked_bounds(const std::string& name, std::vector<double> bounds) {
  if (bounds.empty() || bounds.size() > bounds_max ||
      !std::ranges::all_of(bounds, [](double one) { return std::isfinite(one); }) ||
      std::ranges::adjacent_find(bounds, std::greater_equal{}) != bounds.end())
    throw std::invalid_argument{"the bounds of the metric \"" + name +
                                "\" are not 1 to 64 numbers that ascend"};
  return bounds;
}

}  // namespace

metric_counter::metric_counter(const std::string& name, std::string help)
    : kept_{find_or_make_metric(name, std::move(help), {})} {}

metric_histogram::metric_histogram(const std::string& name, std::string help, std::vector<double> bounds)
    : kept_{find_or_make_metric(name, std::move(help), checked_bounds(name, std::move(bounds)))} {}

void metric_histogram::observe(double value) const noexcept {
  if (!std::isfinite(value)) return;
  const auto at = std::ranges::lower_bound(kept_->bounds, value) - kept_->bounds.begin();
  kept_->counts[static_cast<std::size_t>(at)].fetch_add(1, std::memory_order_relaxed);
  kept_->sum.fetch_add(value, std::memory_order_relaxed);
}

nlohmann::json node::part_metrics_json() {
  auto samples = nlohmann::json::array();
  for (const auto& [name, help, label, label_value, value] : part_metrics())
    samples.push_back(
        {{"name", name}, {"help", help}, {"label", label}, {"label_value", label_value}, {"value", value}});
  return samples;
}

nlohmann::json node::application_metrics_json() {
  auto told = nlohmann::json::object();
  auto& all = metrics_of_process();
  const std::lock_guard guard{all.mutex};
  for (const auto& [name, one] : all.by_name)
    told[name] = {{"help", one.help},
                  {"bounds", one.bounds},
                  {"counts", std::vector<std::uint64_t>(one.counts.begin(), one.counts.end())},
                  {"sum", one.sum.load()}};
  return told;
}

}  // namespace bulwark
