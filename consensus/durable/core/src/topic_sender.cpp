// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/topic_sender.hpp"

#include <algorithm>

namespace bulwark::consensus::topics {

namespace {
constexpr std::size_t topic_batch_bytes_max = 256u << 10;
}

void topic_sender::set_peers(const broker_list& brokers) {
  std::erase_if(peers_, [&](const auto& entry) {
    return !brokers.contains(entry.first) && !entry.second.is_in_flight;
  });
  for (const auto& [name, token] : brokers) peers_.try_emplace(name);
}

void topic_sender::add(const publication& message) {
  backlog_bytes_ += message.size();
  backlog_.push_back(message);
}

std::vector<std::pair<std::string, topic_batch>> topic_sender::take_batches(instant now) {
  std::vector<std::pair<std::string, topic_batch>> batches;
  const auto end = settled_ + backlog_.size();
  for (auto& [name, receiver] : peers_) {
    if (receiver.is_in_flight) continue;
    receiver.confirmed = std::max(receiver.confirmed, settled_);
    const bool has_news =
        !receiver.is_skipped && (receiver.confirmed < end || receiver.knows_end != is_closed_);
    if (!has_news && now < receiver.heartbeat_due) continue;
    topic_batch batch{origin_, epoch_, receiver.confirmed, receiver.timeouts};
    receiver.sent = receiver.confirmed;
    for (std::size_t bytes = 0; has_news && receiver.sent < end && bytes < topic_batch_bytes_max;
         ++receiver.sent)
      bytes += batch.messages.emplace_back(backlog_[receiver.sent - settled_]).size();
    batch.is_last = is_closed_ && receiver.sent == end;
    receiver.knows_end = batch.is_last;
    receiver.is_in_flight = true;
    receiver.heartbeat_due = now + heartbeat_interval;
    batches.emplace_back(name, std::move(batch));
  }
  return batches;
}

void topic_sender::on_reply(const std::string& name, bool is_confirmed) {
  auto& receiver = peers_.at(name);
  receiver.is_in_flight = false;
  receiver.is_skipped = !is_confirmed;
  if (is_confirmed) {
    receiver.confirmed = receiver.sent;
  } else if (receiver.sent > receiver.confirmed) {
    ++receiver.timeouts;
  }
}

std::vector<bool> topic_sender::take_settled() {
  std::vector<bool> outcomes;
  for (; !backlog_.empty(); ++settled_) {
    std::size_t copies = 1;
    for (const auto& [name, receiver] : peers_) {
      if (receiver.confirmed > settled_) {
        ++copies;
      } else if (!receiver.is_skipped) {
        return outcomes;
      }
    }
    outcomes.push_back(2 * copies > peers_.size() + 1);
    backlog_bytes_ -= backlog_.front().size();
    backlog_.pop_front();
  }
  return outcomes;
}

}  // namespace bulwark::consensus::topics
