// SPDX-License-Identifier: BSD-3-Clause
#include "state_patch.hpp"

#include <algorithm>

#include "bulwark/actors/core/wire.hpp"

namespace bulwark::consensus::keys {

std::string make_patch(std::string_view before, std::string_view after) {
  constexpr std::size_t block_bytes = 16, saved_bytes_min = 128;
  if (std::min(before.size(), after.size()) <= saved_bytes_min) return {};
  const auto differs_at = [&](std::size_t offset) {
    return offset >= before.size() || before.substr(offset, block_bytes) != after.substr(offset, block_bytes);
  };
  std::string patch;
  wire_writer out{patch};
  out.put(static_cast<std::uint32_t>(after.size()));
  for (std::size_t offset = 0; offset < after.size(); offset += block_bytes) {
    const auto begin = offset;
    while (offset < after.size() && differs_at(offset)) offset += block_bytes;
    if (offset > begin) out.write(static_cast<std::uint32_t>(begin), after.substr(begin, offset - begin));
  }
  if (patch.size() + saved_bytes_min > after.size()) return {};
  return patch;
}

std::size_t size_after_patch(std::string_view patch) { return wire_reader{patch}.take<std::uint32_t>(); }

std::string extend_patch(std::string patch, std::string_view tail) {
  const auto size = size_after_patch(patch);
  wire_writer out{patch};
  out.put_at(0, static_cast<std::uint32_t>(size + tail.size()));
  out.write(static_cast<std::uint32_t>(size), tail);
  return patch;
}

void apply_patch(std::string& state, std::string_view patch) {
  wire_reader in{patch};
  state.resize(in.take<std::uint32_t>());
  std::uint32_t offset = 0;
  for (std::string_view range; in.read(offset, range) && offset + range.size() <= state.size();)
    state.replace(offset, range.size(), range);
}

}  // namespace bulwark::consensus::keys
