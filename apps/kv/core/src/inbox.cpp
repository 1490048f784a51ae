// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/inbox.hpp"

#include <utility>

#include "bulwark/kv/core/server_view.hpp"
#include "local/channels.hpp"
#include "words.hpp"

namespace bulwark::kv {

void inbox::follow(const client_record& client, std::optional<std::uint64_t> behind, arguments_view changed) {
  is_expecting_ = false;
  if (since_.empty()) heard_ = behind.value_or(0);
  const auto follow_name = [&](kind type, std::string_view name) {
    if (!client.is_subscribed(type, name))
      since_.erase({type, std::string{name}});
    else if (behind && !is_of_sentinel(name))
      since_.try_emplace({type, std::string{name}}, *behind);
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
    for (const auto& one : *messages) waiting_bytes_ += sizeof(one) + one.channel.size() + one.text.size();
  waiting_.push_back(std::move(messages));
}

bool inbox::take(reply_builder& pushes) {
  if (waiting_bytes_ > waiting_bytes_max) return false;
  if (is_expecting_) return true;
  waiting_bytes_ = 0;
  for (const auto& messages : std::exchange(waiting_, {}))
    for (const auto& one : *messages) {
      if (since_.empty() || one.number <= heard_) continue;
      if (one.number != ++heard_ || !push(one, pushes)) return false;
    }
  return true;
}

bool inbox::push(const published_message& one, reply_builder& pushes) const {
  const auto own = since_.find({one.is_sharded ? kind::shard : kind::channel, one.channel});
  if (own != since_.end() && own->second < one.number) {
    pushes.push(3), pushes.bulk(one.is_sharded ? "smessage" : "message");
    pushes.bulk(one.channel), pushes.bulk(one.text);
  }
  for (auto at = since_.lower_bound({kind::pattern, {}});
       !one.is_sharded && at != since_.end() && pushes.size() <= pushed_bytes_max; ++at) {
    const auto& pattern = at->first.second;
    if (at->second < one.number && matches(pattern, one.channel))
      pushes.push(4), pushes.bulk("pmessage"), pushes.bulk(pattern), pushes.bulk(one.channel),
          pushes.bulk(one.text);
  }
  return pushes.size() <= pushed_bytes_max;
}

}  // namespace bulwark::kv
