// SPDX-License-Identifier: BSD-3-Clause
#include "partitions/splits/node_splits.hpp"

#include "bulwark/consensus/status_notes.hpp"
#include "partitions/partition_messages.hpp"

namespace bulwark::consensus::splits {

namespace {

constexpr duration seeding_backoff_min = std::chrono::milliseconds{100},
                   seeding_backoff_max = std::chrono::seconds{5};

}  // namespace

void node_splits::update() {
  const auto& directory = *context_->directory;
  const auto layout = directory.layout();
  const auto& map = layout->map;
  std::set<std::uint32_t> parents;
  if (const auto parent = map.next_parent()) parents.insert(*parent);
  for (const auto child : map.splits.unfinished) parents.insert(map.shards().parent_of(child));
  if (!std::exchange(is_active_, !parents.empty() || !led_.empty() || !seedings_.empty()) && !is_active_)
    return;
  std::erase_if(parents, [&](std::uint32_t group) {
    return group == partitions::root_index ? !directory.leads_root : !directory.leads(group);
  });
  std::erase_if(
      led_, [&](const auto& entry) { return !entry.second.is_running && !parents.contains(entry.first); });
  std::erase_if(seedings_, [&](const auto& entry) {
    return !entry.second.is_running && !map.is_unfinished(entry.first);
  });
  for (const auto group : parents) drive(led_.try_emplace(group, led_group{{context_, group}}).first->second);
  report();
}

void node_splits::drive(led_group& group) {
  const auto step = group.is_running ? std::nullopt : group.driver.next(manager_.clock().now());
  if (!step) return;
  group.is_running = true;
  // After a failure, the manager's next tick repeats whatever is still needed.
  step->start(&manager_, [this, &group](const caf::expected<done>& result) {
    group.is_running = false;
    if (result) manager_.send(&manager_, partitions::partitions_changed{});
  });
}

void node_splits::seed(std::uint32_t child, const std::vector<placement::assignment>& founders) {
  auto& attempt = seedings_[child];
  if (manager_.clock().now() < attempt.not_before) return;
  attempt.is_running = true;
  replicas_->seed(child, founders).start(&manager_, [this, &attempt](const caf::expected<done>& result) {
    attempt.is_running = false;
    attempt.failure.clear();
    if (result || result.error() == service_error::not_handled) return;
    attempt.failure = partitions::explanation_of(result.error());
    attempt.backoff = std::clamp(2 * attempt.backoff, seeding_backoff_min, seeding_backoff_max);
    attempt.not_before = manager_.clock().now() + attempt.backoff;
  });
}

void node_splits::report() const {
  const auto& directory = *context_->directory;
  std::string obstacle, pause, failure;
  for (const auto& [index, group] : led_) {
    if (!group.driver.obstacle().empty())
      obstacle = "the split of " + directory.name_of(index) + " waits, because " + group.driver.obstacle();
    if (pause.empty()) pause = group.driver.describe_long_pause(manager_.clock().now());
  }
  for (const auto& [child, attempt] : seedings_)
    if (!attempt.failure.empty())
      failure = "this node cannot create its replica of " + directory.name_of(child) + ": " + attempt.failure;
  set_status("split-waits", obstacle);
  set_status("split-pause", pause, warning_level::problem);
  set_status("split-clone", failure, warning_level::problem);
}

}  // namespace bulwark::consensus::splits
