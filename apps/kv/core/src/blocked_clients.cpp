// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/blocked_clients.hpp"

#include <algorithm>

namespace bulwark::kv {

void blocked_clients::add(std::uint64_t client, std::vector<database_key> keys, std::string queue) {
  ++arrivals_;
  for (const auto& key : keys) queues_[key][queue][arrivals_] = client;
  waiters_[client] = {std::move(keys), std::move(queue), arrivals_};
}

void blocked_clients::remove(std::uint64_t client) {
  const auto removed = waiters_.extract(client);
  if (!removed) return;
  const auto& leaving = removed.mapped();
  for (const auto& key : leaving.keys) {
    auto& queues = queues_[key];
    auto& queue = queues[leaving.queue];
    queue.erase(leaving.arrival);
    if (queue.empty())
      queues.erase(leaving.queue);
    else if (leaving.was_woken)
      wake_first(queue);
    if (queues.empty()) queues_.erase(key);
  }
}

void blocked_clients::park(std::uint64_t client) {
  auto& parked = waiters_.at(client);
  parked.was_parked = true;
  if (parked.pending == signal::none) parked.was_woken = false;
}

blocked_clients::signal blocked_clients::take_signal(std::uint64_t client) {
  return std::exchange(waiters_.at(client).pending, signal::none);
}

void blocked_clients::wake_first(const clients_by_arrival& queue) {
  const auto client = queue.begin()->second;
  auto& first = waiters_.at(client);
  first.was_woken = true;
  if (first.pending != signal::none) return;
  first.pending = signal::retry;
  signalled_.push_back(client);
}

void blocked_clients::wake(const ready_keys& changed) {
  if (changed.includes_all)
    for (const auto& [key, queues] : queues_)
      for (const auto& [name, queue] : queues) wake_first(queue);
  for (const auto& key : changed.keys)
    if (const auto found = queues_.find(key); found != queues_.end())
      for (const auto& [name, queue] : found->second) wake_first(queue);
}

bool blocked_clients::interrupt(std::uint64_t client, signal reason) {
  if (!contains(client)) return false;
  waiters_.at(client).pending = reason;
  signalled_.push_back(client);
  return true;
}

std::size_t blocked_clients::count() const {
  return std::ranges::count_if(waiters_, [](const auto& entry) { return entry.second.was_parked; });
}

bool blocked_clients::contains(std::uint64_t client) const {
  const auto found = waiters_.find(client);
  return found != waiters_.end() && found->second.was_parked;
}

}  // namespace bulwark::kv
