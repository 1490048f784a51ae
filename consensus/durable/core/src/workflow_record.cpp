// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/workflow_record.hpp"

#include <algorithm>
#include <array>
#include <charconv>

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
  constexpr std::array names{"pending", "succeeded", "failed", "timed_out", "cancelled"};
  return names.at(static_cast<std::size_t>(state));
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

std::string shortened(std::string problem) {
  if (problem.size() <= problem_bytes_max) return problem;
  auto length = problem_bytes_max;
  while (length > 0 && (problem[length] & 0xc0) == 0x80) --length;
  problem.resize(length);
  return problem;
}

void apply_result(workflow_record& record, const entry_result& result, std::int64_t now_ms) {
  const auto entry = std::ranges::find(record.journal, result.number, &journal_entry::number);
  if (result.nonce != record.nonce || entry == record.journal.end() || !entry->is_pending()) return;
  entry->state = result.state;
  entry->problem = shortened(result.problem);
  entry->due_ms = entry->is_pending() ? now_ms + result.retry_after_ms : 0;
  if (auto problem = check_result_size(*entry, result.value); !problem.empty()) {
    entry->state = entry_state::failed;
    entry->problem = std::move(problem);
  }
  if (entry->state == entry_state::succeeded) {
    entry->value = result.value;
  } else {
    ++entry->failures;
  }
}

}  // namespace bulwark::consensus::workflows
