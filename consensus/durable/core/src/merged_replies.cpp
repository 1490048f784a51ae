// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/merged_replies.hpp"

#include <algorithm>

namespace bulwark::consensus::keys {

namespace {

/// Returns the first `count_max` items of all replies.
template <class Reply, class Item, class Order>
std::vector<Item> first_items(const std::vector<Reply>& replies, std::vector<Item> Reply::*list,
                              std::size_t count_max, Order order) {
  std::vector<Item> items;
  for (const auto& reply : replies) items.insert(items.end(), (reply.*list).begin(), (reply.*list).end());
  std::ranges::sort(items, {}, order);
  items.resize(std::min(items.size(), count_max));
  return items;
}

}  // namespace

shares merge_replies(const count& /*query*/, const std::vector<shares>& replies) {
  shares merged;
  std::map<std::uint32_t, host_share> by_node;
  for (const auto& reply : replies) {
    merged.bytes += reply.bytes;
    for (const auto& host : reply.hosts) {
      auto& total = by_node[host.node];
      total = {host.node, total.shards + host.shards, total.keys + host.keys};
    }
  }
  for (const auto& [node, total] : by_node) merged.hosts.push_back(total);
  return merged;
}

dead_reminder_page merge_replies(const list_dead_reminders& /*query*/,
                                 const std::vector<dead_reminder_page>& replies) {
  const auto order = [](const dead_reminder& reminder) { return scoped_name(reminder.key, reminder.name); };
  return {first_items(replies, &dead_reminder_page::reminders, dead_reminders_per_page, order)};
}

key_listing::key_page merge_replies(const key_listing::list_keys& query,
                                    const std::vector<key_listing::key_page>& replies) {
  const auto order = [&](const key_listing::listed_key& listed) {
    return std::pair{query.label.empty() ? shard_of(listed.key) : 0, std::string_view{listed.key}};
  };
  key_listing::key_page merged{first_items(replies, &key_listing::key_page::keys,
                                           std::min(query.count, key_listing::page_size_max), order)};
  for (const auto& reply : replies)
    for (const auto& [label, labelled] : reply.label_counts) merged.label_counts[label] += labelled;
  return merged;
}

key_scan::scan_reply merge_replies(const key_scan::scan_query& query,
                                   const std::vector<key_scan::scan_reply>& replies) {
  const auto count_max = std::clamp<std::uint32_t>(query.count, 1, key_scan::page_size_max);
  key_scan::scan_reply merged{
      first_items(replies, &key_scan::scan_reply::keys, count_max + 1, &key_scan::scanned_key::key)};
  std::set<std::string> schemas;
  for (const auto& reply : replies) {
    merged.in_doubt.insert(merged.in_doubt.end(), reply.in_doubt.begin(), reply.in_doubt.end());
    schemas.insert(reply.schemas.begin(), reply.schemas.end());
  }
  if (merged.keys.size() > count_max) merged.end_at(std::string{merged.keys[count_max - 1].key});
  // The page ends where the first table has stopped, because that table's later keys are missing.
  for (const auto& reply : replies) merged.end_at(reply.next);
  merged.schemas.assign(schemas.begin(), schemas.end());
  return merged;
}

}  // namespace bulwark::consensus::keys
