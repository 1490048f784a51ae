// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <string_view>

#include "bulwark/consensus/core/key_messages.hpp"

namespace bulwark::consensus::keys {

/// Returns whether the table stores no record for this, but at most a note of its default version.
[[nodiscard]] bool is_blank(const kept_key& stored);
[[nodiscard]] std::uint32_t count_dead_messages(const key_extension& extension);
[[nodiscard]] std::size_t size_of_writes(const std::vector<element_write>& writes);
[[nodiscard]] std::uint64_t element_bytes_of(const kept_key& stored);
/// Returns 0 if none of the key's collections needs upkeep.
[[nodiscard]] std::int64_t next_upkeep_ms(const kept_key& stored);
[[nodiscard]] record_summary summary_of(const std::string& key, const kept_key& stored);
/// Lets a finished key with a retention expire, and no other.
void set_expiry(kept_key& stored, std::int64_t uptime_ms);

// These take a scoped_name() or a receipt_name().
[[nodiscard]] inline bool is_receipt_name(std::string_view id) { return id.starts_with('\0'); }
[[nodiscard]] std::uint32_t shard_of_record(std::string_view id);
[[nodiscard]] request_summary summary_of(const std::string& id, const request_record& record);

/// `own_ms` counts while the table knows no host's time.
[[nodiscard]] table_clocks clocks_of(const records& kept, std::int64_t own_ms);

/// These return whether the layouts of version 8 would lose something.
[[nodiscard]] bool needs_version_9(const kept_key& stored);
[[nodiscard]] bool needs_version_9(const exchange& command);

}  // namespace bulwark::consensus::keys
