// SPDX-License-Identifier: BSD-3-Clause
#include "key_records.hpp"

#include <algorithm>

#include "bulwark/consensus/core/crash_policy.hpp"
#include "bulwark/consensus/core/key_table.hpp"

namespace bulwark::consensus::keys {

std::uint32_t shard_of(std::string_view key) noexcept {
  std::uint32_t hash = 0x811c9dc5;
  for (const char character : key) hash = (hash ^ static_cast<unsigned char>(character)) * 0x01000193;
  return (hash ^ hash >> 16) % shard_count;
}

std::string scoped_name(std::string_view key, std::string_view name) {
  std::string scoped(1, static_cast<char>(key.size()));
  return scoped.append(key).append(name);
}

std::string receipt_name(std::string_view key, std::string_view sender) {
  return '\0' + scoped_name(key, sender);
}

std::size_t size_of_writes(const std::vector<element_write>& writes) {
  std::size_t bytes = 0;
  for (const auto& element : writes) bytes += element.size();
  return bytes;
}

std::uint64_t element_bytes_of(const kept_key& stored) {
  std::uint64_t bytes = 0;
  for (const auto& header : stored.extension().collections) bytes += header.bytes;
  return bytes;
}

std::int64_t next_upkeep_ms(const kept_key& stored) {
  std::int64_t due_ms = 0;
  for (const auto& header : stored.extension().collections)
    if (header.upkeep_ms != 0 && (due_ms == 0 || header.upkeep_ms < due_ms)) due_ms = header.upkeep_ms;
  return due_ms;
}

std::size_t record_change::size() const noexcept {
  auto bytes = key.size() + what.size() + patch.size() + size_of_writes(elements);
  for (const auto* entries : {&what.entries, &replaces.entries})
    for (const auto& entry : *entries) bytes += entry.name.size();
  return bytes;
}

std::size_t key_extension::size() const noexcept {
  const auto size_of_headers = [](const std::vector<collection>& headers) {
    std::size_t total = 0;
    for (const auto& header : headers) total += 96 + header.name.size() + header.content_type.size();
    return total;
  };
  auto bytes = 192 + label.size() + size_of_headers(collections);
  for (const auto& entry : outbox) bytes += entry.size();
  for (const auto& change : prepared) {
    bytes += 192 + change.attempt.name.size() + change.state.size();
    bytes += size_of_headers(change.collections) + size_of_writes(change.writes);
    for (const auto& reminder : change.alarms) bytes += 64 + reminder.name.size();
    for (const auto& entry : change.outbox) bytes += entry.size();
  }
  return bytes;
}

std::size_t kept_key::size() const noexcept {
  auto bytes = state.size();
  for (const auto& pending : alarms) bytes += 64 + pending.name.size();
  for (const auto& reply : answers) bytes += 96 + reply.request.size() + reply.answer.size();
  for (const auto& extra : extensions) bytes += extra.size();
  return bytes;
}

const key_extension& kept_key::extension() const {
  static const key_extension none;
  return extensions.empty() ? none : extensions.front();
}

void default_history::add(const packed& state) {
  if (state.form.empty() || std::ranges::contains(states, state)) return;
  auto total = state.size();
  for (const auto& known : states) total += overhead_bytes + known.size();
  if (total <= states_bytes_max) states.push_back(state);
}

void default_history::set(const std::string& key, std::uint32_t version) {
  if (version == 0 && !reset_keys.contains(key)) return;
  const auto weight = overhead_bytes + key.size();
  reset_keys.before_change(key);
  reset_bytes -= weight * reset_keys.erase(key);
  if (version == 0) return;
  if (reset_bytes + weight <= reset_bytes_max) {
    reset_keys[key] = version;
    reset_bytes += weight;
  } else if (untracked == 0) {
    untracked = version;
  }
}

std::uint32_t shard_of_record(std::string_view id) {
  if (is_receipt_name(id)) id.remove_prefix(1);
  return shard_of(id.substr(1, static_cast<unsigned char>(id.front())));
}

std::uint32_t count_dead_messages(const key_extension& extension) {
  return static_cast<std::uint32_t>(std::ranges::count_if(
      extension.outbox, [](const outgoing& entry) { return entry.dead_since_ms != 0; }));
}

bool is_blank(const kept_key& stored) {
  return stored == kept_key{.default_version = stored.default_version};
}

record_summary summary_of(const std::string& key, const kept_key& stored) {
  if (is_blank(stored)) return {.is_reset = stored.default_version != 0};
  const auto& extension = stored.extension();
  record_summary summary{
      .bytes = static_cast<std::uint32_t>(key_table::overhead_bytes + key.size() + stored.size()),
      .expires_ms = extension.expires_ms,
      .label = extension.label,
      .prepared = static_cast<std::uint32_t>(extension.prepared.size()),
      .messages = static_cast<std::uint32_t>(extension.outbox.size()),
      .dead_messages = count_dead_messages(extension),
      .entries = stored.entries,
      .element_bytes = element_bytes_of(stored),
      .has_claims = !extension.claims.empty()};
  // The upkeep of collections shares the key's timer with its reminders.
  summary.due_ms = next_upkeep_ms(stored);
  if (summary.due_ms != 0) summary.timer = timer_kind::reminder;
  if (stored.alarms.empty() || (summary.due_ms != 0 && summary.due_ms <= stored.alarms.front().due_ms))
    return summary;
  summary.timer =
      crash_policy::is_suspect(stored.alarms.front().crashes) ? timer_kind::suspect : timer_kind::reminder;
  summary.due_ms = stored.alarms.front().due_ms;
  return summary;
}

request_summary summary_of(const std::string& id, const request_record& record) {
  if (record == request_record{}) return {};
  return {static_cast<std::uint32_t>(expiring_table<request_record>::weight(id, record)), record.expires_ms};
}

void set_expiry(kept_key& stored, std::int64_t uptime_ms) {
  for (auto& extension : stored.extensions) {
    const bool expires = extension.retention_ms > 0 && !extension.is_unfinished();
    extension.expires_ms = expires ? uptime_ms + extension.retention_ms : 0;
  }
}

table_clocks clocks_of(const records& kept, std::int64_t own_ms) {
  std::vector<std::int64_t> times;
  times.reserve(kept.hosts.size());
  for (const auto& [id, host] : kept.hosts) times.push_back(host.now_ms);
  std::ranges::sort(times);
  // With the lower median, a single wrong clock expires nothing.
  return {times.empty() ? own_ms : times[(times.size() - 1) / 2], kept.uptime_ms - kept.receipt_pause_ms,
          kept.uptime_ms};
}

bool needs_version_9(const kept_key& stored) {
  const auto has_collections = [](const auto& part) {
    return !part.collections.empty() || !part.writes.empty();
  };
  const auto& extension = stored.extension();
  return !stored.entries.empty() || !extension.claims.empty() || has_collections(extension) ||
         std::ranges::any_of(extension.prepared, has_collections);
}

bool needs_version_9(const exchange& command) {
  const auto has_data = [](const record_change& change) {
    const auto& before = change.replaces;
    return needs_version_9(change.what) || !change.elements.empty() || change.is_in_feed ||
           !before.entries.empty() || before.element_bytes != 0 || before.has_claims;
  };
  const auto& extension = command.extension;
  return extension.known_catalog != 0 || !extension.declared.empty() || extension.progress.shards != 0 ||
         std::ranges::any_of(extension.records, has_data) ||
         std::ranges::any_of(command.saves, [](const save& entry) { return needs_version_9(entry.what); });
}

}  // namespace bulwark::consensus::keys
