// SPDX-License-Identifier: BSD-3-Clause
#include "disk_writer.hpp"

#include "core/data/data_rows.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/table/key_records.hpp"
#include "core/table/state_patch.hpp"
#include "row_values.hpp"

namespace bulwark::consensus::keys {

namespace {

timer_list list_of_reminder(const record_summary& summary) {
  return summary.timer == timer_kind::suspect ? timer_list::suspects : timer_list::reminders;
}

void put_or_erase(rows::row_batch& batch, const std::string& name, std::string_view value) {
  if (value.empty()) return batch.erase(name);
  batch.put(name, value);
}

/// `combine` adds or subtracts.
void count_record(shard_totals& totals, const std::string& key, const record_summary& summary, auto combine) {
  const auto change = [&](std::uint64_t& total, std::uint64_t amount) { total = combine(total, amount); };
  if (summary.is_reset) change(totals.reset_bytes, default_history::overhead_bytes + key.size());
  if (summary.bytes != 0) change(totals.keys, 1);
  if (summary.is_unfinished()) change(totals.unfinished_keys, 1);
  change(totals.key_bytes, summary.bytes + summary.element_bytes);
  change(totals.prepared_keys, summary.prepared);
  change(totals.outbox_messages, summary.messages);
  change(totals.dead_messages, summary.dead_messages);
  if (summary.label.empty()) return;
  const auto labelled = totals.labels.try_emplace(summary.label).first;
  change(labelled->second, 1);
  if (labelled->second == 0) totals.labels.erase(labelled);
}

}  // namespace

void disk_writer::write(const record_change& change) {
  auto after = summary_of(change.key, change.what);
  after.bytes += static_cast<std::uint32_t>(size_after_patch(change.patch));
  const auto shard = shard_of(change.key);
  count_record(table_.shards[shard], change.key, after, std::plus{});
  count_record(table_.shards[shard], change.key, change.replaces, std::minus{});
  const shard_names names{table_.id, shard};
  write_record(names, change, after);
  write_timers(change.key, change.replaces, after);
  write_listings(names, change, after);
  if (change.replaces.entries == after.entries) return;
  write_entry_changes(
      change.key, change.replaces.entries, after.entries,
      [this, prefix = entries_prefix(table_.id)](const std::string& name, std::string_view value) {
        put_or_erase(sink_, prefix + name, value);
      });
}

void disk_writer::write_element(const std::string& name, std::string_view value) {
  put_or_erase(sink_, shard_names{table_.id, shard_of_element(name)}.of(row_kind::element, name), value);
}

void disk_writer::drop_changes(std::uint32_t shard, std::uint64_t before, std::uint64_t below) {
  const auto name_at = [&](std::uint64_t position) {
    return shard_names{table_.id, shard}.of(row_kind::element, feed_name(shard, position));
  };
  rows::extend_dropped_range(sink_, {name_at(0), name_at(before)}, name_at(below));
}

void disk_writer::write_record(const shard_names& names, const record_change& change,
                               const record_summary& after) {
  const auto name = names.of(row_kind::record, change.key);
  if (!change.patch.empty()) {
    sink_.patch(name, extend_patch(change.patch, encode_record_tail(change.what)));
  } else if (after.bytes != 0) {
    sink_.put(name, change.what.state.bytes + encode_record_tail(change.what));
  } else if (change.replaces.bytes != 0) {
    sink_.erase(name);
  }
  if (after.is_reset) {
    sink_.put(names.of(row_kind::reset, change.key), encode_number(change.what.default_version));
  } else if (change.replaces.is_reset) {
    sink_.erase(names.of(row_kind::reset, change.key));
  }
}

void disk_writer::write_timers(const std::string& key, const record_summary& before,
                               const record_summary& after) {
  const auto shard = shard_of(key);
  if (std::pair{before.timer, before.due_ms} != std::pair{after.timer, after.due_ms}) {
    if (before.timer != timer_kind::none)
      erase_timer({shard, list_of_reminder(before)}, {before.due_ms, key});
    if (after.timer != timer_kind::none) put_timer({shard, list_of_reminder(after)}, {after.due_ms, key});
  }
  if (before.expires_ms == after.expires_ms) return;
  if (before.expires_ms != 0) erase_timer({shard, timer_list::keys}, {before.expires_ms, key});
  if (after.expires_ms != 0) put_timer({shard, timer_list::keys}, {after.expires_ms, key});
}

void disk_writer::write_listings(const shard_names& names, const record_change& change,
                                 const record_summary& after) {
  const auto& before = change.replaces;
  if (before.is_unfinished() && !after.is_unfinished())
    sink_.erase(names.of(row_kind::unfinished, change.key));
  if (!before.is_unfinished() && after.is_unfinished())
    sink_.put(names.of(row_kind::unfinished, change.key), {});
  if (before.label == after.label) return;
  if (!before.label.empty()) sink_.erase(names.labelled(before.label) + change.key);
  if (!after.label.empty()) sink_.put(names.labelled(after.label) + change.key, {});
}

void disk_writer::write(const request_change& change) {
  const auto& [id, before, record] = change;
  const auto after = summary_of(id, record);
  const auto shard = shard_of_record(id);
  auto& total = is_receipt_name(id) ? table_.shards[shard].receipt_bytes : table_.shards[shard].request_bytes;
  total = total - before.bytes + after.bytes;
  const auto list = is_receipt_name(id) ? timer_list::receipts : timer_list::requests;
  if (before.bytes != 0) erase_timer({shard, list}, {before.expires_ms, id});
  const auto name = shard_names{table_.id, shard}.of(row_kind::request, id);
  if (after.bytes == 0) return sink_.erase(name);
  sink_.put(name, encode_request(record));
  // With the size in its timer, a record can expire without being read.
  put_timer({shard, list}, {after.expires_ms, id}, encode_number(after.bytes));
}

void disk_writer::put_timer(timer_floors::list_id id, const timer_entry& timer, std::string_view value) {
  const auto entry = timer.encode();
  sink_.put(shard_names{table_.id, id.shard}.timers(id.list) + entry, value);
  floors_.on_added(id, entry);
}

void disk_writer::erase_timer(timer_floors::list_id id, const timer_entry& timer) {
  sink_.erase(shard_names{table_.id, id.shard}.timers(id.list) + timer.encode());
}

table_counters disk_writer::counters() const {
  table_counters sums;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
    const auto& totals = table_.shards[shard];
    sums.key_bytes += totals.key_bytes;
    sums.request_bytes += totals.request_bytes;
    sums.receipt_bytes += totals.receipt_bytes;
    sums.reset_bytes += totals.reset_bytes;
    sums.prepared_keys += totals.prepared_keys;
    sums.outbox_messages += totals.outbox_messages;
    sums.dead_messages += totals.dead_messages;
    if (totals.unfinished_keys > 0) sums.unfinished_shards |= migration::mask_of(shard);
  }
  return sums;
}

}  // namespace bulwark::consensus::keys
