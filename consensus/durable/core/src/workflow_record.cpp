// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/workflow_record.hpp"

#include <algorithm>
#include <array>
#include <charconv>

#include "bulwark/consensus/core/workflow_groups.hpp"

namespace bulwark::consensus::workflows {

namespace {

constexpr std::size_t journal_entries_max = 1000;
constexpr std::size_t journal_bytes_max = 160u << 10;
constexpr std::size_t compensation_reserve_bytes = 96u << 10;
/// Journals are replayed by this text, so it must never change.
constexpr const char* result_subject = "its result";

}  // namespace

const char* to_string(workflow_state state) {
  constexpr std::array names{"none", "running", "waiting", "paused", "completed", "failed", "cancelled"};
  return names.at(static_cast<std::size_t>(state));
}

const char* to_string(entry_kind kind) {
  constexpr std::array names{"step", "call", "transaction", "sleep", "signal", "child", "change"};
  return names.at(static_cast<std::size_t>(kind));
}

const char* to_string(entry_state state) {
  constexpr std::array names{"pending", "succeeded", "failed", "timed_out", "cancelled", "skipped"};
  return names.at(static_cast<std::size_t>(state));
}

std::size_t journal_entry::size() const {
  auto bytes = 64 + name.size() + value.size() + problem.size();
  for (const auto& earlier : earlier_results) bytes += 16 + earlier.value.size();
  return bytes;
}

std::size_t workflow_record::journal_bytes() const {
  std::size_t bytes = 0;
  for (const auto& entry : journal) bytes += entry.size();
  return bytes;
}

std::string unique_name(const std::string& prefix, std::uint64_t nonce, std::uint64_t number) {
  std::array<char, 16> digits{};
  auto* const end = std::to_chars(digits.begin(), digits.end(), nonce, 16).ptr;
  return prefix + '.' + std::string{digits.begin(), end} + '.' + std::to_string(number);
}

std::size_t value_limit(std::size_t branches) {
  return 2 * value_bytes_max / std::max<std::size_t>(branches, 2);
}

std::string check_size(const std::string& subject, const packed& value, std::size_t limit) {
  if (value.size() <= limit) return {};
  return subject + " takes " + std::to_string(value.size()) + " bytes; expected at most " +
         std::to_string(limit);
}

std::string check_result_size(const journal_entry& entry, const packed& result) {
  return check_size(result_subject, result, value_limit(entry.branches));
}

bool has_oversized_result(const journal_entry& entry) {
  return entry.state == entry_state::failed &&
         entry.problem.starts_with(std::string{result_subject} + " takes ");
}

std::string check_room(const workflow_record& record, const std::vector<new_entry>& entries) {
  auto bytes = record.journal_bytes();
  for (const auto& entry : entries)
    bytes += journal_entry{}.size() + entry.name.size() + value_limit(entries.size());
  if (record.is_compensating())
    return bytes <= journal_bytes_max + compensation_reserve_bytes
               ? ""
               : "the compensation has filled the journal";
  if (bytes <= journal_bytes_max && record.journal.size() + entries.size() <= journal_entries_max) return {};
  return "the journal is full (1000 entries or 160 KiB); use restart_with() or child workflows in long loops";
}

std::string check_room_for_refill(const workflow_record& record) {
  const auto& journal = record.journal;
  const auto slots = journal.back().branches;
  auto bytes = record.journal_bytes() + slots * value_limit(slots);
  for (auto slot = journal.end() - slots; slot != journal.end(); ++slot) bytes -= slot->value.size();
  if (bytes <= journal_bytes_max + (record.is_compensating() ? compensation_reserve_bytes : 0)) return {};
  return "the results of parallel_for() have filled the journal (160 KiB); return less from each task, or "
         "divide the tasks among child workflows";
}

std::string check_resumable(const workflow_record& record) {
  if (record.state != workflow_state::failed) return std::string{"it is "} + to_string(record.state);
  // The entries of a long compensation may have been dropped, but their numbers stay used.
  std::uint64_t newest_number = 0;
  for (const auto& entry : record.journal) newest_number = std::max(newest_number, entry.number);
  const bool has_dropped_entries = !record.journal.empty() && record.last_number > newest_number;
  if (record.journal.size() > record.forward_end || has_dropped_entries) return "it has been compensated";
  for (const auto& entry : last_group(record))
    if (entry.kind == entry_kind::child && entry.state == entry_state::failed && !entry.is_child_resumable)
      return "its child \"" + unique_name(entry.name, record.nonce, entry.number) +
             "\" was compensated, cancelled or deleted";
  return {};
}

bool ends_with_timeout(const workflow_record& record) {
  const auto entries = last_group(record);
  const auto has = [&](entry_kind kind, entry_state state) {
    return std::ranges::any_of(entries,
                               [&](const auto& entry) { return entry.kind == kind && entry.state == state; });
  };
  return has(entry_kind::signal, entry_state::timed_out) ||
         (has(entry_kind::signal, entry_state::skipped) && !has(entry_kind::signal, entry_state::succeeded));
}

bool ends_with_failure(const workflow_record& record) {
  return ends_with_timeout(record) ||
         std::ranges::contains(last_group(record), entry_state::failed, &journal_entry::state);
}

std::string shortened(std::string problem) {
  if (problem.size() <= problem_bytes_max) return problem;
  auto length = problem_bytes_max;
  while (length > 0 && (problem[length] & 0xc0) == 0x80) --length;
  problem.resize(length);
  return problem;
}

bool has_internal_problem(const workflow_record& record) {
  const auto is_quoted = [&](const journal_entry& entry) {
    constexpr std::size_t compared_bytes = 16;  // The quotation may have been shortened.
    return entry.is_problem_internal && !entry.problem.empty() &&
           record.problem.contains(entry.problem.substr(0, compared_bytes));
  };
  return !record.problem.empty() &&
         (record.is_problem_internal || std::ranges::any_of(record.journal, is_quoted));
}

void apply_result(workflow_record& record, const entry_result& result, std::int64_t now_ms) {
  const auto entry = std::ranges::find(record.journal, result.number, &journal_entry::number);
  if (result.nonce != record.nonce || entry == record.journal.end() || !entry->is_pending()) return;
  entry->state = result.state;
  entry->problem = shortened(result.problem);
  entry->is_problem_internal = result.is_problem_internal;
  entry->is_child_resumable = result.is_child_resumable;
  if (result.failure == attempt_failure::node_lost) ++entry->crashes;
  if (result.failure == attempt_failure::handled) entry->crashes = 0;
  entry->due_ms = entry->is_pending() ? now_ms + result.retry_after_ms : 0;
  if (auto problem = check_result_size(*entry, result.value); !problem.empty()) {
    entry->state = entry_state::failed;
    entry->problem = std::move(problem);
  }
  if (entry->state == entry_state::succeeded) {
    entry->value = result.value;
  } else if (result.failure != attempt_failure::postponed) {
    ++entry->failures;
  }
}

void add_tags(workflow_record& record, const std::vector<std::string>& tags) {
  for (const auto& tag : tags) {
    std::erase(record.tags, tag);
    record.tags.push_back(tag);
  }
  if (record.tags.size() > tags_max) record.tags.erase(record.tags.begin(), record.tags.end() - tags_max);
}

}  // namespace bulwark::consensus::workflows
