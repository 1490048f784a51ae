// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/kv/core/keyspace.hpp"
#include "src/types/collection.hpp"
#include "src/types/value_types.hpp"

/// Only this file defines how a key and its entry are saved.
namespace bulwark::kv {

/// The version is the first byte of a saved state machine. Version 1 contains only keys. Version 2 contains
/// the size of the saved keys, the keys and the sessions. Version 3 adds the clock, settings and scripts
/// before the sessions, and more fields in each entry.
inline constexpr std::uint8_t plain_version = 2;
inline constexpr std::uint8_t extended_version = 3;
/// Version 4 adds collections, further databases and cached answers. The value in the entry of a collection
/// is the sizes of its two sequences, whose elements follow the entry.
inline constexpr std::uint8_t typed_version = 4;

inline std::uint8_t version_of(const keyspace& keys) {
  return keys.is_extended() ? extended_version : plain_version;
}

inline keyspace::entry copy_of(const record& item) {
  keyspace::entry copy{std::string{item.value()}, item.revision(), item.deadline(), item.kind()};
  if (item.elements()) copy.elements = std::make_shared<const collection>(*item.elements());
  return copy;
}

inline std::string sizes_of(const collection& elements) {
  return big_endian(elements.ordered.size()) + big_endian(elements.index.size());
}

inline void put_entry(std::string& out, std::uint8_t version, std::string_view key, std::string_view value,
                      std::uint64_t revision, std::int64_t deadline, value_kind kind) {
  wire_writer{out}.write(key, value, revision);
  if (version >= extended_version) wire_writer{out}.write(static_cast<std::uint64_t>(deadline), kind);
}
/// @pre The value is a string.
inline void put_entry(std::string& out, std::uint8_t version, const record& item) {
  put_entry(out, version, item.key(), item.value(), item.revision(), item.deadline(), item.kind());
}
inline void put_entry(std::string& out, std::uint8_t version, std::string_view key,
                      const keyspace::entry& item) {
  const auto sizes = item.elements ? sizes_of(*item.elements) : "";
  put_entry(out, version, key, item.elements ? sizes : item.value, item.revision, item.deadline, item.kind);
}

/// Returns false if the entry is incomplete. The key points into the input.
inline bool get_entry(wire_reader& in, std::uint8_t version, std::string_view& key, keyspace::entry& entry) {
  in.read(key, entry.value, entry.revision);
  if (version < extended_version) return in.good();
  entry.deadline = static_cast<std::int64_t>(in.take<std::uint64_t>());
  return in.read(entry.kind);
}

inline bool is_valid_entry(const keyspace::entry& entry) {
  if (entry.deadline < 0 || static_cast<std::size_t>(entry.kind) >= value_types.size()) return false;
  return entry.kind == value_kind::string ||
         (entry.value.size() == collection::header_bytes && entry.value != sizes_of({}));
}

/// Returns the number of bytes that put_entry() appends in addition to key and value.
inline std::size_t entry_frame_bytes(std::uint8_t version) {
  std::string empty;
  put_entry(empty, version, {}, keyspace::entry{});
  return empty.size();
}

}  // namespace bulwark::kv
