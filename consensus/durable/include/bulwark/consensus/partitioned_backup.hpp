// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <string_view>

namespace bulwark::consensus {

using piece_sink = std::function<void(std::string_view piece)>;

/// Reads a backup as that of a cluster without partitions, which any cluster can start from. `read` passes
/// all bytes of the backup to its argument. The tables of a partitioned backup are merged in memory; other
/// backups pass through unchanged. Throws log_failure. This header is internal and is not installed.
void read_merged_backup(const std::function<void(const piece_sink&)>& read, const piece_sink& write);

}  // namespace bulwark::consensus
