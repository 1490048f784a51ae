// SPDX-License-Identifier: BSD-3-Clause
#include "subscriber_table.hpp"

#include <stdexcept>

#include "bulwark/consensus/topic.hpp"

namespace bulwark::consensus::topics {

namespace {
constexpr std::size_t subscriptions_max = 262'144;
constexpr std::size_t swept_per_tick = 2048;
}  // namespace

struct subscriber_table::entry {
  bool offer(const caf::message& content) {
    const std::lock_guard guard{call_mutex};
    return is_removed || functions.offer(content);
  }

  bool offer_notice() { return offer(caf::make_message(messages_missed{key.first})); }

  subscription key;
  const void* owner = nullptr;
  subscriber functions;
  std::recursive_mutex call_mutex;
  bool is_removed = false;
};

void subscriber_table::add(const std::string& topic_name, const void* owner, const subscriber& added) {
  const std::lock_guard guard{mutex_};
  if (entries_.size() >= subscriptions_max)
    throw std::length_error{"this node already has 262144 subscriptions"};
  if (!numbers_.try_emplace({topic_name, owner}, ++last_number_).second) return;
  const auto created = std::make_shared<entry>();
  created->key = {topic_name, last_number_};
  created->owner = owner;
  created->functions = added;
  entries_[created->key] = created;
}

void subscriber_table::remove(const std::string& topic_name, const void* owner) {
  std::unique_lock guard{mutex_};
  const auto number = numbers_.extract({topic_name, owner});
  if (!number) return;
  const auto removed = entries_.extract({topic_name, number.mapped()}).mapped();
  guard.unlock();
  const std::lock_guard call_guard{removed->call_mutex};
  removed->is_removed = true;
}

std::vector<subscriber_table::entry_ptr> subscriber_table::select(const subscription& first,
                                                                  bool is_one_topic, std::size_t count_max) {
  std::vector<entry_ptr> selected;
  const std::lock_guard guard{mutex_};
  const auto end = is_one_topic ? entries_.upper_bound({first.first, UINT64_MAX}) : entries_.end();
  for (auto next = entries_.lower_bound(first); next != end && selected.size() < count_max; ++next)
    selected.push_back(next->second);
  return selected;
}

void subscriber_table::deliver(const std::string& topic_name, const std::function<caf::message()>& decode) {
  caf::message content;
  for (const auto& target : select({topic_name, 0}, true)) {
    if (content.empty()) content = decode();
    if (owed_notices_.contains(target->key) && !target->offer_notice()) continue;
    if (target->offer(content)) {
      owed_notices_.erase(target->key);
    } else {
      owed_notices_.emplace(target->key, target);
    }
  }
}

void subscriber_table::report_gap() {
  for (const auto& target : select({}, false))
    if (!target->offer_notice()) owed_notices_.emplace(target->key, target);
}

void subscriber_table::tick() {
  std::erase_if(owed_notices_, [](const auto& owed) { return owed.second->offer_notice(); });
  const auto swept = select(swept_until_, false, swept_per_tick);
  swept_until_ = swept.size() < swept_per_tick ? subscription{} : swept.back()->key;
  for (const auto& candidate : swept)
    if (candidate->functions.is_gone()) remove(candidate->key.first, candidate->owner);
}

}  // namespace bulwark::consensus::topics
