// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <span>
#include <variant>

#include "bulwark/consensus/log_store.hpp"

namespace bulwark::consensus {

/// Returns an upper bound on the encoded size of the records.
inline std::size_t bytes_to_write(std::span<const group_record> records) {
  constexpr std::size_t overhead_bytes = 64;
  auto bytes_used = records.size() * overhead_bytes;
  for (const auto& item : records)
    if (const auto* entry = std::get_if<accepted_entry>(&item.what))
      for (const auto& entry_command : entry->what.commands)
        bytes_used += overhead_bytes + entry_command.payload.size();
  return bytes_used;
}

}  // namespace bulwark::consensus
