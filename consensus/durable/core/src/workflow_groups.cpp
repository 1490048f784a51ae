// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/workflow_groups.hpp"

#include <algorithm>

namespace bulwark::consensus::workflows {

namespace {

template <class Journal>
auto last_group_in(Journal& journal) {
  return std::span{journal}.last(journal.empty() ? 0 : journal.back().branches);
}

const journal_entry* find_winner(std::span<const journal_entry> race, const std::vector<send_signal>& signals,
                                 std::int64_t now_ms) {
  for (const auto& signal : signals)
    for (const auto& entry : race)
      if (entry.kind == entry_kind::signal && entry.name == signal.name) return &entry;
  const journal_entry* earliest = nullptr;
  for (const auto& entry : race)
    if (entry.due_ms != 0 && entry.due_ms <= now_ms && (!earliest || entry.due_ms < earliest->due_ms))
      earliest = &entry;
  return earliest;
}

}  // namespace

journal_entry entry_for(const new_entry& request, std::size_t branches) {
  return {.kind = request.kind,
          .name = request.name,
          .branches = static_cast<std::uint32_t>(branches),
          .value = request.input,
          .is_race = request.is_race,
          .task_count = request.task_count,
          .task = request.task};
}

std::span<journal_entry> last_group(workflow_record& record) { return last_group_in(record.journal); }

std::span<const journal_entry> last_group(const workflow_record& record) {
  return last_group_in(record.journal);
}

void decide_race(workflow_record& record, std::int64_t now_ms) {
  const auto race = last_group(record);
  if (race.empty() || !race.front().is_race || !race.front().is_pending() || record.is_cancelling()) return;
  const auto* const winner = find_winner(race, record.signals, now_ms);
  if (!winner) return;
  for (auto& entry : race) {
    if (&entry == winner) continue;
    entry.state = entry_state::skipped;
    entry.due_ms = 0;
  }
}

std::uint32_t started_tasks(std::span<const journal_entry> slots) {
  std::uint32_t count = 0;
  for (const auto& slot : slots) count = std::max(count, slot.task + 1);
  return count;
}

std::optional<std::uint32_t> next_pool_task(const workflow_record& record) {
  const auto slots = last_group(record);
  if (slots.empty() || started_tasks(slots) >= slots.front().task_count || record.is_cancelling())
    return std::nullopt;
  if (record.is_compensating() && record.journal.size() <= record.compensation_start) return std::nullopt;
  const auto is_sound = [](const journal_entry& slot) {
    return slot.is_pending() || slot.state == entry_state::succeeded;
  };
  if (!std::ranges::all_of(slots, is_sound) || !check_room_for_refill(record).empty()) return std::nullopt;
  return started_tasks(slots);
}

bool needs_refill(const workflow_record& record) {
  return next_pool_task(record) && !std::ranges::all_of(last_group(record), &journal_entry::is_pending);
}

std::vector<task_result> results_of_slot(journal_entry finished) {
  auto& results = finished.earlier_results;
  if (finished.value.form.empty()) return std::move(results);
  const auto with_form = std::find_if(results.rbegin(), results.rend(),
                                      [](const task_result& result) { return !result.value.form.empty(); });
  if (with_form != results.rend() && with_form->value.form == finished.value.form)
    finished.value.form.clear();
  results.push_back({finished.task, std::move(finished.value)});
  return std::move(results);
}

std::vector<task_result> results_of_pool(const std::vector<journal_entry>& slots) {
  std::vector<task_result> results;
  for (const auto& slot : slots) {
    for (auto& result : results_of_slot(slot)) {
      if (result.value.form.empty()) result.value.form = results.back().value.form;
      results.push_back(std::move(result));
    }
  }
  std::ranges::sort(results, {}, &task_result::task);
  return results;
}

}  // namespace bulwark::consensus::workflows
