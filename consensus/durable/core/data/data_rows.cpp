// SPDX-License-Identifier: BSD-3-Clause
#include "data_rows.hpp"

#include <algorithm>

#include "bulwark/actors/core/plain_bytes.hpp"
#include "bulwark/actors/core/wire.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr std::uint8_t data_row_version = 1;
constexpr std::uint64_t position_sign_bit = std::uint64_t{1} << 63;

void require_data_row(bool is_valid) {
  if (!is_valid) throw rows::damaged_row{"a row of an index, a collection or a feed has an unknown format"};
}

}  // namespace

entry_row entry_row::decode(std::string_view name, std::string_view value) {
  wire_reader in{value};
  const auto shard = in.take<std::uint8_t>(), key_bytes = in.take<std::uint8_t>();
  const auto state = in.take_enum(entry_state::leaving);
  require_data_row(in.complete() && shard < shard_count && key_bytes < name.size());
  return {name.substr(0, name.size() - key_bytes), name.substr(name.size() - key_bytes), shard, state};
}

void write_entry_changes(const std::string& key, const std::vector<index_entry>& before,
                         const std::vector<index_entry>& after,
                         const std::function<void(const std::string& name, std::string_view value)>& write) {
  auto old = before.begin();
  for (const auto& entry : after) {
    for (; old != before.end() && old->name < entry.name; ++old) write(old->name + key, {});
    if (old != before.end() && old->name == entry.name && (old++)->state == entry.state) continue;
    std::string value;
    wire_writer{value}.write(static_cast<std::uint8_t>(shard_of(key)), static_cast<std::uint8_t>(key.size()),
                             entry.state);
    write(entry.name + key, value);
  }
  for (; old != before.end(); ++old) write(old->name + key, {});
}

std::optional<element_name> element_name::decode(std::string_view name) {
  if (is_feed_name(name)) return std::nullopt;
  require_data_row(name.size() > 2);
  element_name parts{name.substr(2, static_cast<unsigned char>(name[1]))};
  name.remove_prefix(2 + parts.key.size());
  std::uint64_t position = 0;
  require_data_row(plain_bytes::take(name, parts.generation) && plain_bytes::take(name, position) &&
                   name.empty());
  parts.position = static_cast<std::int64_t>(position ^ position_sign_bit);
  return parts;
}

std::string element_name::encode() const {
  auto name = static_cast<char>(shard_of(key)) + scoped_name(key, {});
  plain_bytes::put(name, generation);
  plain_bytes::put(name, static_cast<std::uint64_t>(position) ^ position_sign_bit);
  return name;
}

std::uint32_t shard_of_element(std::string_view name) {
  require_data_row(!name.empty() && static_cast<unsigned char>(name.front()) < shard_count);
  return static_cast<unsigned char>(name.front());
}

std::string encode_element(const element_write& element) {
  std::string value;
  wire_writer{value}.write(data_row_version, static_cast<std::uint64_t>(element.stored_ms),
                           element.value.schema, element.value.form, element.value.bytes);
  return value;
}

key_data::found_element decode_element(std::int64_t position, std::string_view value) {
  wire_reader in{value};
  require_data_row(in.take<std::uint8_t>() == data_row_version);
  key_data::found_element element{.position = position,
                                  .stored_ms = static_cast<std::int64_t>(in.take<std::uint64_t>())};
  require_data_row(in.read(element.value.schema, element.value.form, element.value.bytes) && in.complete());
  element.bytes = element_overhead_bytes + element.value.size();
  return element;
}

std::string feed_name(std::uint32_t shard, std::uint64_t position) {
  std::string name{static_cast<char>(shard), '\0'};
  plain_bytes::put(name, position);
  return name;
}

bool is_feed_name(std::string_view name) { return name.size() > 1 && name[1] == '\0'; }

feed_row feed_row::decode(std::string_view name, std::string_view value) {
  require_data_row(is_feed_name(name));
  name.remove_prefix(2);
  wire_reader in{value};
  feed_row row;
  auto& [position, key, state, time_ms] = row.change;
  require_data_row(plain_bytes::take(name, position) && in.take<std::uint8_t>() == data_row_version);
  time_ms = static_cast<std::int64_t>(in.take<std::uint64_t>());
  require_data_row(in.read(row.previous, key, state.schema, state.form, state.bytes) && in.complete());
  return row;
}

std::string feed_row::encode() const {
  std::string value;
  wire_writer{value}.write(data_row_version, static_cast<std::uint64_t>(change.time_ms), previous, change.key,
                           change.state.schema, change.state.form, change.state.bytes);
  return value;
}

}  // namespace bulwark::consensus::keys
