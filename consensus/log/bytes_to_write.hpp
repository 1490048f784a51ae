// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <span>
#include <variant>

#include "bulwark/consensus/log_store.hpp"

namespace bulwark::consensus {

/// No less than they take when they are encoded.
inline std::size_t bytes_to_write(std::span<const group_record> records) {
  constexpr std::size_t without_payload = 64;
  auto bytes_used = records.size() * without_payload;
  for (const auto& one : records)
    if (const auto* entry = std::get_if<accepted_entry>(&one.what))
      for (const auto& what : entry->what.commands) bytes_used += without_payload + what.payload.size();
  return bytes_used;
}

}  // namespace bulwark::consensus
