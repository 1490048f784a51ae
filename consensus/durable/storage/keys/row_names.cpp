// SPDX-License-Identifier: BSD-3-Clause
#include "row_names.hpp"

#include "bulwark/actors/core/wire.hpp"
#include "core/data/data_rows.hpp"
#include "core/rows/reserved_rows.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr std::uint64_t time_sign_bit = std::uint64_t{1} << 63;

}  // namespace

shard_names::shard_names(std::uint64_t table, std::uint32_t shard) : prefix_{"k"} {
  wire_writer{prefix_}.write(table, static_cast<std::uint8_t>(shard));
}

std::string shard_names::of(row_kind kind, std::string_view rest) const {
  auto name = prefix_ + static_cast<char>(kind);
  name += rest;
  return name;
}

rows::row_range shard_names::all() const { return names_from(prefix_, {}); }

std::string shard_names::timers(timer_list list) const {
  return of(row_kind::timer) + static_cast<char>(list);
}

std::string shard_names::labelled(std::string_view label) const {
  auto name = of(row_kind::label);
  wire_writer{name}.put_bytes(label);
  return name;
}

std::string entries_prefix(std::uint64_t table) { return shard_names{table, shard_count}.prefix(); }

std::set<std::string> entries_prefixes_of(const std::set<std::string>& prefixes) {
  std::set<std::string> found;
  for (const auto& prefix : prefixes)
    if (is_key_row(prefix)) found.insert(entries_prefix(wire_reader{prefix.substr(1)}.take<std::uint64_t>()));
  return found;
}

row_name row_name::decode(std::string_view name, std::string_view value) {
  wire_reader in{name};
  in.require(in.take<std::uint8_t>() == 'k');
  row_name parts{in.take<std::uint64_t>(), in.take<std::uint8_t>(), row_kind::entry};
  if (parts.shard == shard_count) {
    parts.shard = entry_row::decode(name, value).shard;
  } else {
    parts.kind = static_cast<row_kind>(in.take<std::uint8_t>());
  }
  if (!in.good() || parts.shard >= shard_count)
    throw rows::damaged_row{"the name of a row has an unknown format"};
  parts.rest = name.substr(name.size() - in.left());
  return parts;
}

timer_entry timer_entry::decode(std::string_view encoded) {
  std::uint64_t bits = 0;
  if (encoded.size() < sizeof bits) throw rows::damaged_row{"a timer has an unknown format"};
  for (const char byte : encoded.substr(0, sizeof bits)) bits = bits << 8 | static_cast<unsigned char>(byte);
  return {static_cast<std::int64_t>(bits ^ time_sign_bit), encoded.substr(sizeof bits)};
}

std::string timer_entry::encode() const {
  auto encoded = rows::sortable_number(static_cast<std::uint64_t>(due_ms) ^ time_sign_bit);
  encoded += name;
  return encoded;
}

rows::row_range names_from(const std::string& prefix, std::string_view from) {
  auto range = rows::names_with(prefix);
  range.from += from;
  return range;
}

}  // namespace bulwark::consensus::keys
