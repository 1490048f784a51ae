// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/core/workflow_record.hpp"

namespace bulwark::consensus::workflows {

// Only the tail of a journal can change, so a step neither encodes nor sends the entries before it.

/// Returns the number of entries before the tail. They stay the same until this number becomes smaller, which
/// takes a restart, a resumption or the end of a compensation.
[[nodiscard]] std::size_t settled_entries(const workflow_record& record);

/// Returns a copy without the first entries of the journal. The record is the same afterwards.
[[nodiscard]] workflow_record without_entries(workflow_record& record, std::size_t count);

/// Replaces the record by a newer one that either lacks its first entries or is whole.
void replace_tail(workflow_record& record, std::size_t kept_entries, workflow_record newer);

}  // namespace bulwark::consensus::workflows
