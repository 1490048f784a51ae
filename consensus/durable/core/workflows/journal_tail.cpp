// SPDX-License-Identifier: BSD-3-Clause
#include "journal_tail.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "bulwark/consensus/core/workflow_groups.hpp"

namespace bulwark::consensus::workflows {

std::size_t settled_entries(const workflow_record& record) {
  return record.journal.size() - last_group(record).size();
}

workflow_record without_entries(workflow_record& record, std::size_t count) {
  auto journal = std::exchange(record.journal, {});
  auto copy = record;
  record.journal = std::move(journal);
  const auto tail = std::span{record.journal}.subspan(std::min(count, record.journal.size()));
  copy.journal.assign(tail.begin(), tail.end());
  return copy;
}

void replace_tail(workflow_record& record, std::size_t kept_entries, workflow_record newer) {
  const bool is_whole = kept_entries == 0 || newer.journal.at(0).number == record.journal.at(0).number;
  if (!is_whole) {
    record.journal.resize(kept_entries);
    std::ranges::move(newer.journal, std::back_inserter(record.journal));
    newer.journal = std::move(record.journal);
  }
  record = std::move(newer);
}

}  // namespace bulwark::consensus::workflows
