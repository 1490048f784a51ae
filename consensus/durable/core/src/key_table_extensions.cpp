// SPDX-License-Identifier: BSD-3-Clause
// Indexes and expires what version 3 has added to the key table.
#include <algorithm>

#include "bulwark/consensus/core/key_table.hpp"

namespace bulwark::consensus::keys {

namespace {

/// Hosts renew their leases twice in this time, so a larger step is an outage or a jump of the clocks.
constexpr std::int64_t uptime_step_max_ms = 1000;
constexpr std::size_t receipt_sweep_steps = 64;

std::uint64_t count_dead_messages(const key_extension& extension) {
  return static_cast<std::uint64_t>(std::ranges::count_if(
      extension.outbox, [](const outgoing& entry) { return entry.dead_since_ms != 0; }));
}

std::vector<key_listing::next_message> describe_outbox(const std::vector<outgoing>& outbox) {
  std::vector<key_listing::next_message> described;
  std::map<std::pair<std::string_view, std::string_view>, std::size_t> by_receiver;
  for (const auto& entry : outbox) {
    const auto [known, is_first] = by_receiver.try_emplace({entry.service, entry.key}, described.size());
    if (is_first) {
      described.push_back({entry.kind, entry.service, entry.key, entry.type, entry.position, 0, entry.crashes,
                           entry.dead_since_ms});
      if (entry.value.size() <= key_listing::listed_value_bytes_max) described.back().value = entry.value;
    } else {
      ++described[known->second].followers;
    }
  }
  std::stable_partition(described.begin(), described.end(),
                        [](const auto& next) { return next.dead_since_ms != 0; });
  described.resize(std::min(described.size(), key_listing::next_messages_max));
  return described;
}

key_listing::listed_key describe_key(const std::string& key, const key_extension& extension,
                                     bool with_messages) {
  key_listing::listed_key listed{.key = key, .outbox_messages = extension.outbox.size()};
  if (!extension.prepared.empty()) listed.transaction = extension.prepared.front().attempt.name;
  if (!extension.outbox.empty())
    listed.first_receiver = extension.outbox.front().service + '/' + extension.outbox.front().key;
  if (with_messages) listed.next_messages = describe_outbox(extension.outbox);
  return listed;
}

}  // namespace

std::size_t key_extension::size() const noexcept {
  auto bytes = 192 + label.size();
  for (const auto& entry : outbox) bytes += entry.size();
  for (const auto& change : prepared) {
    bytes += 192 + change.attempt.name.size() + change.state.size();
    for (const auto& reminder : change.alarms) bytes += 64 + reminder.name.size();
    for (const auto& entry : change.outbox) bytes += entry.size();
  }
  return bytes;
}

const key_extension& kept_key::extension() const {
  static const key_extension none;
  return extensions.empty() ? none : extensions.front();
}

std::string receipt_name(std::string_view key, std::string_view sender) {
  return '\0' + scoped_name(key, sender);
}

void key_table::index::add_extension(const std::string& key, const key_extension& extension) {
  prepared_keys += extension.prepared.size();
  outbox_messages += extension.outbox.size();
  dead_messages += count_dead_messages(extension);
  if (extension.is_unfinished()) unfinished[shard_of(key)].insert(key);
  if (extension.expires_ms != 0) expiries.emplace(extension.expires_ms, key);
  if (!extension.label.empty()) by_label[extension.label].insert(key);
}

void key_table::index::remove_extension(const std::string& key, const key_extension& extension) {
  prepared_keys -= extension.prepared.size();
  outbox_messages -= extension.outbox.size();
  dead_messages -= count_dead_messages(extension);
  unfinished[shard_of(key)].erase(key);
  if (extension.expires_ms != 0) expiries.erase({extension.expires_ms, key});
  if (const auto labelled = by_label.find(extension.label); labelled != by_label.end()) {
    labelled->second.erase(key);
    if (labelled->second.empty()) by_label.erase(labelled);
  }
}

void key_table::advance_uptime(const exchange& command) {
  const auto now_ms = common_time(command.now_ms);
  const auto step_ms = std::clamp<std::int64_t>(now_ms - kept.last_clock_ms, 0, uptime_step_max_ms);
  kept.uptime_ms += step_ms;
  if (command.keeps_receipts) kept.receipt_pause_ms += step_ms;
  kept.last_clock_ms = now_ms;
}

void key_table::remember_receipts(const exchange& command) {
  for (const auto& [key, sender, record, is_receipt] : command.handled) {
    if (!is_receipt || !owns(command.host.id, key)) continue;
    kept.receipts.put(
        receipt_name(key, sender),
        {.expires_ms = receipt_clock_ms() + command.receipt_retention_ms, .delivered = record.delivered});
  }
  kept.receipts.sweep(receipt_clock_ms(), receipt_sweep_steps + 4 * command.handled.size());
}

void key_table::set_expiry(key_extension& extension) const {
  const bool expires = extension.retention_ms > 0 && !extension.is_unfinished();
  extension.expires_ms = expires ? kept.uptime_ms + extension.retention_ms : 0;
}

void key_table::delete_expired_keys(std::size_t count_max) {
  const auto& expiries = indexed().expiries;
  for (; count_max > 0 && !expiries.empty() && expiries.begin()->first <= kept.uptime_ms; --count_max)
    store({expiries.begin()->second, {}});
}

void key_table::describe_extensions(view& reply) const {
  const auto& current = indexed();
  reply.is_version_3 = true;
  reply.usage.request_bytes += kept.receipts.bytes;
  reply.usage.prepared_keys = current.prepared_keys;
  reply.usage.outbox_messages = current.outbox_messages;
  reply.usage.dead_messages = current.dead_messages;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    if (!current.unfinished[shard].empty()) reply.unfinished_shards |= std::uint64_t{1} << shard;
}

key_listing::key_page key_table::answer(const key_listing::list_keys& query) const {
  kept.migration_progress.require_not_moved(query.shards);
  const auto& current = indexed();
  const auto count_max = std::min(query.count, key_listing::page_size_max);
  key_listing::key_page page;
  const auto add_keys = [&](const std::set<std::string>& keys, const std::string& after) {
    for (auto key = keys.upper_bound(after); key != keys.end() && page.keys.size() < count_max; ++key) {
      if (!migration::contains(query.shards, shard_of(*key))) continue;
      const auto& extension = kept.shards[shard_of(*key)].keys.at(*key).extension();
      if (!query.only_dead_letters || count_dead_messages(extension) > 0)
        page.keys.push_back(describe_key(*key, extension, query.with_messages));
    }
  };
  for (const auto& [label, keys] : current.by_label) {
    page.label_counts[label] = keys.size();
    if (label == query.label) add_keys(keys, query.after);
  }
  if (!query.label.empty()) return page;
  const auto first_shard = query.after.empty() ? 0 : shard_of(query.after);
  for (auto shard = first_shard; shard < shard_count; ++shard)
    if (query.shards >> shard & 1)
      add_keys(current.unfinished[shard], shard == first_shard ? query.after : "");
  return page;
}

}  // namespace bulwark::consensus::keys
