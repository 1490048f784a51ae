// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>

#include "bulwark/consensus/file_layer.hpp"

namespace bulwark::consensus {

/// Direct I/O takes whole blocks, from memory that is aligned likewise: other writes are copied first.
inline constexpr std::size_t direct_block_bytes = 4096;

/// Makes the writes of `cached`, which is open at `path`, go past the page cache: what is synced at once and
/// seldom read only pays for it. Where the system has no direct I/O, they stay as they are.
/// @pre nothing that stands in the blocks that are written is needed, and they lie within `capacity` bytes
std::unique_ptr<file> past_the_cache(std::unique_ptr<file> cached, const std::filesystem::path& path,
                                     std::uint64_t capacity);

}  // namespace bulwark::consensus
