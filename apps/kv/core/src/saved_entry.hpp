// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/kv/core/keyspace.hpp"

/// The one place that knows how a key and its entry are saved.
namespace bulwark::kv {

/// The first byte of a saved machine. Version 1 had no sessions: only keys follow. Since version 2: the size
/// of the saved keys, the keys, the sessions.
inline constexpr std::uint8_t saved_version = 2;

/// Calls `use` with all that is saved and hashed of an entry in this version, in this order; all versions so
/// far have the same. Only the value varies in size.
template <class Entry, class Use>
auto with_entry_fields(Entry& entry, Use use, [[maybe_unused]] std::uint8_t version = saved_version) {
  return use(entry.value, entry.revision);
}

inline void put_entry(std::string& out, std::string_view key, const keyspace::entry& entry) {
  with_entry_fields(entry, [&](const auto&... fields) { wire_writer{out}.write(key, fields...); });
}

/// False if not all of it is there. The key points into the input.
inline bool get_entry(wire_reader& in, std::uint8_t version, std::string_view& key, keyspace::entry& entry) {
  return in.get_bytes(key) && with_entry_fields(
                                  entry, [&](auto&... fields) { return in.read(fields...); }, version);
}

/// What put_entry() appends besides the bytes of key and value.
inline std::size_t entry_frame_bytes() {
  std::string empty;
  put_entry(empty, {}, {});
  return empty.size();
}

}  // namespace bulwark::kv
