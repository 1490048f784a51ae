// SPDX-License-Identifier: BSD-3-Clause
#include "table_queries.hpp"

#include <algorithm>

#include "key_records.hpp"

void bulwark::consensus::key_scan::scan_reply::end_at(const std::string& last) {
  if (last.empty() || (!next.empty() && next < last)) return;
  next = last;
  std::erase_if(keys, [&](const scanned_key& found) { return found.key > next; });
  std::erase_if(in_doubt, [&](const key_in_doubt& found) { return found.key > next; });
}

namespace bulwark::consensus::keys {

namespace {

/// These limits bound the time and the reply of one scan.
constexpr std::size_t visited_keys_max = 8192, scan_bytes_max = 1u << 20;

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

/// Returns the number of bytes that it has added.
std::size_t add_to_scan(const std::string& key, const kept_key& stored, key_scan::scan_reply& reply) {
  reply.next = key;
  for (const auto& change : stored.extension().prepared)
    reply.in_doubt.push_back({key, change.attempt.number});
  const auto bytes = key.size() * stored.extension().prepared.size();
  key_scan::scanned_key found{key, stored.state, stored.alarms};
  std::erase_if(found.reminders, [](const alarm& pending) { return pending.name.empty(); });
  const bool has_data = std::ranges::any_of(stored.extension().collections, [](const collection& header) {
    return header.kind == collection_kind::items || header.kind == collection_kind::file;
  });
  if (found.state.form.empty() && found.reminders.empty() && !has_data) return bytes;
  reply.keys.push_back(std::move(found));
  return bytes + key.size() + stored.size();
}

std::string first_after(const std::string& key) { return key + '\0'; }

}  // namespace

shares count_keys(const records& kept, const count& query, std::uint64_t key_bytes,
                  const std::function<std::uint64_t(std::uint32_t shard)>& keys_in) {
  kept.migration_progress.require_not_moved(query.shards);
  std::map<std::uint32_t, host_share> by_node;
  for (std::uint32_t shard_id = 0; shard_id < shard_count; ++shard_id) {
    if (!migration::contains(query.shards, shard_id)) continue;
    const auto& shard_state = kept.shards[shard_id];
    auto& share = by_node[shard_state.owner.node];
    share = {shard_state.owner.node, share.shards + 1, share.keys + keys_in(shard_id)};
  }
  shares reply{.bytes = key_bytes};
  for (const auto& [node, share] : by_node) reply.hosts.push_back(share);
  return reply;
}

dead_reminder_page find_dead_reminders(const records& kept, const list_dead_reminders& query) {
  kept.migration_progress.require_not_moved(query.shards);
  dead_reminder_page page;
  auto next = kept.dead_reminders.lower_bound(scoped_name(query.key, query.name));
  for (; next != kept.dead_reminders.end() && page.reminders.size() < dead_reminders_per_page; ++next)
    if (migration::contains(query.shards, shard_of(next->second.key))) page.reminders.push_back(next->second);
  return page;
}

std::vector<key_listing::listed_key> find_listed_keys(const table_reader& rows,
                                                      const key_listing::list_keys& query) {
  const auto count_max = std::min(query.count, key_listing::page_size_max);
  std::vector<key_listing::listed_key> listed;
  const auto add_key = [&](const std::string& key, const kept_key& stored) {
    if (!query.only_dead_letters || count_dead_messages(stored.extension()) > 0)
      listed.push_back(describe_key(key, stored.extension(), query.with_messages));
    return listed.size() < count_max;
  };
  if (!query.label.empty()) {
    if (count_max > 0) rows.visit_labelled(query.label, query.shards, first_after(query.after), add_key);
    return listed;
  }
  const auto first_shard = query.after.empty() ? 0 : shard_of(query.after);
  for (auto shard = first_shard; shard < shard_count && listed.size() < count_max; ++shard)
    if (migration::contains(query.shards, shard))
      rows.visit_unfinished(shard, first_after(shard == first_shard ? query.after : ""), add_key);
  return listed;
}

key_scan::scan_reply scan_records(const table_reader& rows, const key_scan::scan_query& query) {
  key_scan::scan_reply reply;
  const auto count_max = std::clamp<std::uint32_t>(query.count, 1, key_scan::page_size_max);
  std::size_t visited = 0, bytes = 0;
  bool has_more = false;
  const auto add_key = [&](const std::string& key, const kept_key& stored) {
    if (!key.starts_with(query.prefix)) return false;
    has_more = reply.keys.size() == count_max || visited == visited_keys_max || bytes >= scan_bytes_max;
    if (has_more) return false;
    ++visited;
    bytes += add_to_scan(key, stored, reply);
    return true;
  };
  rows.visit_keys(query.shards, std::max(query.prefix, first_after(query.after)), add_key);
  if (!has_more) reply.next.clear();
  return reply;
}

void add_schemas(const schema_store& schemas, std::span<const packed> defaults, key_scan::scan_reply& reply) {
  for (auto& found : reply.keys) {
    // A state that was stored before schemas were recorded has the first schema that was.
    if (found.state.schema == 0 && !defaults.empty() && defaults.front().form == found.state.form)
      found.state.schema = defaults.front().schema;
    schemas.collect(found.state, reply.schemas);
  }
}

}  // namespace bulwark::consensus::keys
