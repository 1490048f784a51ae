// SPDX-License-Identifier: BSD-3-Clause
#include "response_archive.hpp"

#include <algorithm>

#include "bulwark/actors/core/wire.hpp"
#include "core/rows/reserved_rows.hpp"

namespace bulwark::consensus::responses {

namespace {

/// A generation lasts for this share of the retention, so about as many are searched for a key.
constexpr std::int64_t generations_per_retention = 8;
constexpr std::int64_t generation_ms_min = 1000;
/// Only a wrong clock or a much shorter retention can lead to this many.
constexpr std::size_t generations_max = 32;

std::string table_prefix(std::uint64_t table) {
  std::string prefix{"h"};
  wire_writer{prefix}.write(table, std::uint8_t{0});
  return prefix;
}

std::string generation_prefix(std::uint64_t table, std::uint64_t generation) {
  return table_prefix(table) + rows::sortable_number(generation);
}

std::string encode_response(const given_answer& entry) {
  std::string value;
  wire_writer out{value};
  out.write(entry.status, entry.route, static_cast<std::uint64_t>(entry.expires_ms), entry.body);
  for (const auto& [name, text] : entry.headers) out.write(name, text);
  return value;
}

given_answer decode_response(std::string_view value) {
  wire_reader in{value};
  given_answer entry;
  in.read(entry.status, entry.route);
  entry.expires_ms = static_cast<std::int64_t>(in.take<std::uint64_t>());
  in.read(entry.body);
  while (in.good() && in.left() > 0) {
    auto& [name, text] = entry.headers.emplace_back();
    in.read(name, text);
  }
  if (!in.good()) throw rows::damaged_row{"a stored HTTP response has an unknown format"};
  return entry;
}

}  // namespace

void response_archive::open(std::uint64_t id) {
  table = id;
  position = recent_bytes + 1;
}

void response_archive::add(const std::string& id, const given_answer& entry, std::int64_t now_ms,
                           std::int64_t retention_ms, rows::row_batch& output) {
  const auto span_ms = std::max(retention_ms / generations_per_retention, generation_ms_min);
  if (generations.empty() ||
      (now_ms - generations.back().began_ms >= span_ms && generations.size() < generations_max))
    generations.push_back({dropped + generations.size(), now_ms});
  auto& newest = generations.back();
  const auto value = encode_response(entry);
  output.put(generation_prefix(table, newest.number) + id, value);
  newest.bytes += id.size() + value.size();
  newest.expires_ms = std::max(newest.expires_ms, entry.expires_ms);
  newest_added = std::max(newest_added, entry.position);
}

void response_archive::expire(std::int64_t now_ms, rows::row_batch& output) {
  const auto kept = std::ranges::find_if(
      generations, [now_ms](const response_generation& stored) { return stored.expires_ms > now_ms; });
  if (kept == generations.begin()) return;
  const rows::row_range earlier{generation_prefix(table, 0), generation_prefix(table, dropped)};
  dropped += static_cast<std::uint64_t>(kept - generations.begin());
  generations.erase(generations.begin(), kept);
  rows::extend_dropped_range(output, earlier, generation_prefix(table, dropped));
}

void response_archive::drop_rows(rows::row_batch& output) const {
  if (is_open()) rows::drop_range(output, rows::names_with(table_prefix(table)));
}

std::optional<given_answer> response_archive::find(const std::string& id,
                                                   const rows::row_view& source) const {
  for (auto stored = generations.rbegin(); stored != generations.rend(); ++stored)
    if (const auto value = source.get(generation_prefix(table, stored->number) + id))
      return decode_response(*value);
  return std::nullopt;
}

std::uint64_t response_archive::stored_bytes() const {
  std::uint64_t total = 0;
  for (const auto& stored : generations) total += stored.bytes;
  return total;
}

}  // namespace bulwark::consensus::responses
