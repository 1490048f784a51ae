// SPDX-License-Identifier: BSD-3-Clause
#include "row_writer.hpp"

#include "core/data/data_rows.hpp"
#include "key_records.hpp"
#include "row_reader.hpp"
#include "state_patch.hpp"

namespace bulwark::consensus::keys {

namespace {

row_index::timers& reminders_of(row_index::of_shard& rows, const record_summary& summary) {
  return summary.timer == timer_kind::suspect ? rows.suspects : rows.reminders;
}

row_index::timers& expiries_of(row_index& index, const std::string& id) {
  auto& rows = index.shards[shard_of_record(id)];
  return is_receipt_name(id) ? rows.receipts : rows.requests;
}

void change_label(row_index& index, const std::string& key, const std::string& before,
                  const std::string& after) {
  if (const auto labelled = index.by_label.find(before); labelled != index.by_label.end()) {
    labelled->second.erase(key);
    if (labelled->second.empty()) index.by_label.erase(labelled);
  }
  if (!after.empty()) index.by_label[after].insert(key);
}

void change_index(row_index& index, const std::string& key, const record_summary& before,
                  const record_summary& after) {
  index.key_bytes = index.key_bytes - before.bytes - before.element_bytes + after.bytes + after.element_bytes;
  index.prepared_keys = index.prepared_keys - before.prepared + after.prepared;
  index.outbox_messages = index.outbox_messages - before.messages + after.messages;
  index.dead_messages = index.dead_messages - before.dead_messages + after.dead_messages;
  auto& rows = index.shards[shard_of(key)];
  if (before.timer != after.timer || before.due_ms != after.due_ms) {
    if (before.timer != timer_kind::none) reminders_of(rows, before).erase({before.due_ms, key});
    if (after.timer != timer_kind::none) reminders_of(rows, after).emplace(after.due_ms, key);
  }
  if (before.expires_ms != 0) rows.keys.erase({before.expires_ms, key});
  if (after.expires_ms != 0) rows.keys.emplace_hint(rows.keys.end(), after.expires_ms, key);
  if (after.is_unfinished()) {
    rows.unfinished.insert(key);
  } else if (before.is_unfinished()) {
    rows.unfinished.erase(key);
  }
  if (before.label != after.label) change_label(index, key, before.label, after.label);
  if (before.entries == after.entries) return;
  write_entry_changes(key, before.entries, after.entries,
                      [&](const std::string& name, std::string_view value) {
                        if (value.empty()) {
                          index.entries.erase(name);
                        } else {
                          index.entries[name] = value;
                        }
                      });
}

std::size_t feed_bytes_of(const std::string& name, std::string_view value) {
  return is_feed_name(name) && !value.empty() ? element_overhead_bytes + value.size() : 0;
}

void change_reset_note(default_history& defaults, const std::string& key, bool had_note,
                       std::uint32_t version) {
  const auto weight = default_history::overhead_bytes + key.size();
  defaults.reset_keys.before_change(key);
  defaults.reset_keys.erase(key);
  if (had_note) defaults.reset_bytes -= weight;
  if (version == 0) return;
  defaults.reset_keys[key] = version;
  defaults.reset_bytes += weight;
}

}  // namespace

row_index build_index(const records& kept) {
  row_index index;
  for (const auto& rows : kept.shards)
    for (const auto& [key, stored] : rows.keys) change_index(index, key, {}, summary_of(key, stored));
  for (const auto* rows : {&kept.requests, &kept.receipts})
    for (const auto& [id, record] : rows->entries) expiries_of(index, id).emplace(record.expires_ms, id);
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    for (const auto& [name, value] : kept.shards[shard].elements) {
      if (!is_feed_name(name)) break;
      index.shards[shard].feed_bytes += feed_bytes_of(name, value);
    }
  return index;
}

void row_writer::write(const std::string& key, const record_summary& before, kept_key stored,
                       std::string_view patch) {
  stored.state.bytes.append(size_after_patch(patch), '\0');  // The summary depends only on their number.
  const auto after = summary_of(key, stored);
  change_index(index_, key, before, after);
  if (before.is_reset || after.is_reset)
    change_reset_note(kept_.defaults, key, before.is_reset, after.is_reset ? stored.default_version : 0);
  auto& rows = kept_.shards[shard_of(key)].keys;
  rows.before_change(key);
  if (after.bytes == 0) {
    rows.erase(key);
    return;
  }
  auto& row = rows[key];
  if (!patch.empty()) {  // Nothing depends on the result, so an engine on disk can merge it later.
    row.state.bytes.copy(stored.state.bytes.data(), stored.state.bytes.size());
    apply_patch(stored.state.bytes, patch);
  }
  row = std::move(stored);
}

void row_writer::write(const std::string& id, const request_summary& before, request_record record) {
  auto& rows = is_receipt_name(id) ? kept_.receipts : kept_.requests;
  auto& expiries = expiries_of(index_, id);
  const auto after = summary_of(id, record);
  rows.bytes = rows.bytes - before.bytes + after.bytes;
  if (before.bytes != 0) expiries.erase({before.expires_ms, id});
  rows.entries.before_change(id);
  if (after.bytes == 0) {
    rows.entries.erase(id);
    return;
  }
  expiries.emplace_hint(expiries.end(), after.expires_ms, id);
  rows.entries[id] = std::move(record);
}

void row_writer::write_element(const std::string& name, std::string_view value) {
  constexpr std::uint64_t shard_feed_bytes_max = 4u << 20;
  const auto shard = shard_of_element(name);
  erase_element(name);
  if (value.empty()) return;
  auto& rows = kept_.shards[shard].elements;
  rows[name] = value;
  auto& feed_bytes = index_.shards[shard].feed_bytes;
  feed_bytes += feed_bytes_of(name, value);
  // The feed comes first among the elements.
  while (feed_bytes > shard_feed_bytes_max) erase_element(std::string{rows.begin()->first});
}

void row_writer::erase_element(const std::string& name) {
  const auto shard = shard_of_element(name);
  auto& rows = kept_.shards[shard].elements;
  rows.before_change(name);
  if (const auto erased = rows.extract(name))
    index_.shards[shard].feed_bytes -= feed_bytes_of(name, erased.mapped());
}

void row_writer::drop_changes(std::uint32_t shard, std::uint64_t /*before*/, std::uint64_t below) {
  const auto& rows = kept_.shards[shard].elements;
  for (const auto end = feed_name(shard, below); !rows.empty() && rows.begin()->first < end;)
    erase_element(std::string{rows.begin()->first});
}

table_counters row_writer::counters() const {
  table_counters sums{index_.key_bytes,           kept_.requests.bytes, kept_.receipts.bytes,
                      kept_.defaults.reset_bytes, index_.prepared_keys, index_.outbox_messages,
                      index_.dead_messages};
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    if (!index_.shards[shard].unfinished.empty()) sums.unfinished_shards |= migration::mask_of(shard);
  return sums;
}

void row_writer::read_and_write(const std::string& key, kept_key stored) {
  const auto& rows = kept_.shards[shard_of(key)].keys;
  const auto found = rows.find(key);
  kept_.defaults.set(key, is_blank(stored) ? std::exchange(stored.default_version, 0) : 0);
  write(key, found == rows.end() ? record_summary{} : summary_of(key, found->second), std::move(stored));
}

void row_writer::read_and_write(const std::string& id, request_record record) {
  write(id, summary_of(id, row_reader{kept_, index_}.request(id)), std::move(record));
}

}  // namespace bulwark::consensus::keys
