// SPDX-License-Identifier: BSD-3-Clause
#include "earlier_rules.hpp"

#include <algorithm>

#include "bulwark/consensus/core/crash_policy.hpp"
#include "host_reads.hpp"
#include "key_records.hpp"
#include "shard_grants.hpp"

namespace bulwark::consensus::keys {

void earlier_rules::store_requests() {
  if (command_.handled.empty()) return;
  const auto clocks = clocks_of(kept_, command_.now_ms);
  for (const auto& [key, name, record, is_receipt] : command_.handled) {
    if (!is_owner(kept_, command_, shard_of(key))) continue;
    const auto id = is_receipt ? receipt_name(key, name) : scoped_name(key, name);
    if (is_receipt && command_.receipt_retention_ms > 0) {
      writer_.read_and_write(id,
                             request_record{.expires_ms = clocks.receipts_ms + command_.receipt_retention_ms,
                                            .delivered = record.delivered});
    } else if (!is_receipt && command_.retention_ms > 0) {
      writer_.read_and_write(
          id, request_record{record.message_type, record.answer,
                             std::max(command_.now_ms, clocks.requests_ms) + command_.retention_ms});
    }
  }
}

void earlier_rules::store_records() {
  for (const auto& update : command_.saves) {
    if (!is_owner(kept_, command_, shard_of(update.key))) continue;
    auto stored = update.what;
    if (kept_.revision == 0 || stored.extension().expires_ms == 0) set_expiry(stored, kept_.uptime_ms);
    writer_.read_and_write(update.key, std::move(stored));
  }
}

std::vector<std::string> earlier_rules::due(timer_list list, std::uint64_t host, std::int64_t now_ms) const {
  return reader_.due(list, shards_of_host(kept_, host), now_ms);
}

void earlier_rules::delete_expired_rows() {
  constexpr std::size_t request_steps = 32, hurried_request_steps = 4096, receipt_steps = 64, keys_max = 512;
  const auto clocks = clocks_of(kept_, command_.now_ms);
  // Sweeping is faster than inserting, so that only a fraction of the entries have expired.
  const auto extra_steps = 4 * command_.handled.size();
  if (command_.retention_ms > 0)
    sweep(kept_.requests, std::min(command_.now_ms, clocks.requests_ms),
          (command_.needs_room ? hurried_request_steps : request_steps) + extra_steps);
  if (command_.receipt_retention_ms <= 0) return;
  sweep(kept_.receipts, clocks.receipts_ms, receipt_steps + extra_steps);
  delete_expired_keys(keys_max + command_.saves.size());
}

void earlier_rules::sweep(expiring_table<request_record>& rows, std::int64_t now_ms, std::size_t steps) {
  auto next = rows.entries.lower_bound(rows.sweep_position);
  for (; steps > 0 && next != rows.entries.end(); --steps) {
    const auto& [id, record] = *next++;
    if (record.expires_ms <= now_ms) writer_.write(request_change{id, summary_of(id, record)});
  }
  rows.sweep_position = next == rows.entries.end() ? "" : next->first;
}

void earlier_rules::delete_expired_keys(std::size_t count_max) {
  for (; count_max > 0; --count_max) {
    const row_index::timers::value_type* first = nullptr;
    for (const auto& rows : index_.shards)
      if (!rows.keys.empty() && (!first || *rows.keys.begin() < *first)) first = &*rows.keys.begin();
    if (!first || first->first > kept_.uptime_ms) return;
    writer_.read_and_write(std::string{first->second}, kept_key{});
  }
}

/// A host only runs the reminders that its last view named, so those need no write of their own when they
/// start.
void earlier_rules::blame_reminders(std::uint64_t lost_host) {
  if (!kept_.hosts.contains(lost_host)) return;
  const auto& host = kept_.hosts.at(lost_host);
  auto keys = due(timer_list::reminders, lost_host, host.now_ms);
  if (!host.isolated_key.empty()) keys.push_back(host.isolated_key);
  for (const auto& key : keys) {
    auto stored = reader_.record(key);
    auto reminder = stored.alarms.front();
    if (reminder.name.empty()) continue;  // This is the host's own timer, which runs no handler.
    stored.alarms.erase(stored.alarms.begin());
    ++reminder.crashes;
    if (reminder.crashes >= crash_policy::dead_letter_after) {
      kept_.dead_reminders[scoped_name(key, reminder.name)] = {key, reminder.name, command_.now_ms};
    } else {
      if (crash_policy::is_suspect(reminder.crashes))
        reminder.due_ms = command_.now_ms + crash_policy::delay_ms(reminder.crashes);
      stored.alarms.insert(std::ranges::lower_bound(stored.alarms, reminder.due_ms, {}, &alarm::due_ms),
                           reminder);
    }
    set_expiry(stored, kept_.uptime_ms);
    writer_.read_and_write(key, std::move(stored));
  }
}

void earlier_rules::choose_suspect() {
  if (!kept_.hosts.contains(command_.host.id)) return;
  auto& isolated_key = kept_.hosts.at(command_.host.id).isolated_key;
  std::vector<std::string> suspects;
  if (command_.may_isolate) suspects = due(timer_list::suspects, command_.host.id, command_.now_ms);
  if (suspects.empty())
    isolated_key.clear();
  else if (!std::ranges::contains(suspects, isolated_key))
    isolated_key = suspects.front();
}

void earlier_rules::name_reminders(view& reply) const {
  const auto host = command_.host.id;
  reply.due = due(timer_list::reminders, host, command_.now_ms);
  if (command_.retention_ms <= 0) return;
  reply.has_suspects = !due(timer_list::suspects, host, command_.now_ms).empty();
  if (kept_.hosts.contains(host)) reply.isolated_key = kept_.hosts.at(host).isolated_key;
}

void earlier_rules::read_for_host(view& reply) const {
  auto found = find_rows(reader_, {}, {.keys = command_.loads, .requests = command_.lookups});
  reply.loaded = std::move(found.records);
  if (command_.retention_ms <= 0) return;
  reply.requests = std::move(found.requests);
  for (std::size_t index = 0; index < reply.requests.size(); ++index) {
    const auto now_ms = is_receipt_name(command_.lookups[index])
                            ? reply.extension.clocks.receipts_ms
                            : std::min(command_.now_ms, reply.extension.clocks.requests_ms);
    if (reply.requests[index].expires_ms <= now_ms) reply.requests[index] = {};
  }
}

}  // namespace bulwark::consensus::keys
