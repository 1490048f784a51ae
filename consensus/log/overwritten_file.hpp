// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>

#include "bulwark/consensus/file_layer.hpp"

namespace bulwark::consensus {

/// Direct I/O requires whole blocks in block-aligned memory. Other writes are first copied to a buffer.
inline constexpr std::size_t direct_block_bytes = 4096;

/// Wraps `cached`, which is open at `path`, so that writes bypass the page cache. The cache only adds cost
/// for data that is synced immediately and rarely read. Without direct I/O, writes still use the cache.
/// @pre The previous contents of the written blocks are not needed, and the blocks are within `capacity`
/// bytes.
std::unique_ptr<file> with_direct_io(std::unique_ptr<file> cached, const std::filesystem::path& path,
                                     std::uint64_t capacity);

}  // namespace bulwark::consensus
