// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/inbox.hpp"

#include <utility>

#include "bulwark/kv/core/server_view.hpp"
#include "local/channels.hpp"
#include "words.hpp"

namespace bulwark::kv {

void inbox::follow(const client_record& client, std::optional<std::uint64_t> start_after,
                   arguments_view changed) {
  is_expecting_ = false;
  if (since_.empty()) last_delivered_ = start_after.value_or(0);
  const auto follow_name = [&](kind type, std::string_view name) {
    if (!client.is_subscribed(type, name))
      since_.erase({type, std::string{name}});
    else if (start_after && !is_sentinel_channel(name))
      since_.try_emplace({type, std::string{name}}, *start_after);
  };
  for (const auto type : subscription_kinds)
    for (const auto name : changed) follow_name(type, name);
  if (!changed.empty()) return;
  std::erase_if(since_, [&](const auto& entry) {
    return !client.is_subscribed(entry.first.first, entry.first.second);
  });
  for (const auto type : subscription_kinds)
    for (const auto& name : client.subscribed(type)) follow_name(type, name);
}

void inbox::add(published_messages messages) {
  if (!is_open() || waiting_bytes_ > waiting_bytes_max) return;
  if (is_expecting_)
    for (const auto& message : *messages)
      waiting_bytes_ += sizeof(message) + message.channel.size() + message.text.size();
  waiting_.push_back(std::move(messages));
}

bool inbox::take(reply_builder& pushes) {
  if (waiting_bytes_ > waiting_bytes_max) return false;
  if (is_expecting_) return true;
  waiting_bytes_ = 0;
  for (const auto& messages : std::exchange(waiting_, {}))
    for (const auto& message : *messages) {
      if (since_.empty() || message.number <= last_delivered_) continue;
      if (message.number != ++last_delivered_ || !push(message, pushes)) return false;
    }
  return true;
}

bool inbox::push(const published_message& message, reply_builder& pushes) const {
  const auto exact = since_.find({message.is_sharded ? kind::shard : kind::channel, message.channel});
  if (exact != since_.end() && exact->second < message.number) {
    pushes.push(3);
    pushes.bulk(message.is_sharded ? "smessage" : "message");
    pushes.bulk(message.channel);
    pushes.bulk(message.text);
  }
  for (auto subscription = since_.lower_bound({kind::pattern, {}});
       !message.is_sharded && subscription != since_.end() && pushes.size() <= pushed_bytes_max;
       ++subscription) {
    const auto& pattern = subscription->first.second;
    if (subscription->second < message.number && matches(pattern, message.channel)) {
      pushes.push(4);
      pushes.bulk("pmessage");
      pushes.bulk(pattern);
      pushes.bulk(message.channel);
      pushes.bulk(message.text);
    }
  }
  return pushes.size() <= pushed_bytes_max;
}

}  // namespace bulwark::kv
