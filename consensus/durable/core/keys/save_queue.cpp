// SPDX-License-Identifier: BSD-3-Clause
#include "save_queue.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "key_activation.hpp"

namespace bulwark::consensus::keys {

namespace {

template <class Item>
void move_all(std::vector<Item>& source, std::vector<Item>& target) {
  std::ranges::move(std::exchange(source, {}), std::back_inserter(target));
}

}  // namespace

/// Under a higher token, unsaved outbox entries would look older than the last save.
void save_queue::set_token(key_activation& activation, std::uint64_t token) const {
  auto& record = activation.record;
  if (record.is_saved() && token > record.token()) record.saved_ = {token, last_serial_};
}

bool save_queue::change(key_activation& activation, kept_key stored) {
  if (stored == activation.stored()) return false;
  for (auto& extension : stored.extensions)
    for (auto& entry : extension.outbox)
      if (entry.position == outbox_position{}) entry.position = {activation.record.token(), next_serial()};
  activation.record.stored_ = std::move(stored);
  enqueue(activation);
  return true;
}

void save_queue::add(key_activation& activation, handled_request handled) {
  activation.record.handled_bytes_ += handled.key.size() + handled.request.size() + handled.record.size();
  activation.record.handled_.push_back(std::move(handled));
  enqueue(activation);
}

void save_queue::add(key_activation& activation, dead_reminder reminder) {
  activation.record.dead_reminders_.push_back(std::move(reminder));
  enqueue(activation);
}

void save_queue::enqueue(key_activation& activation) {
  if (!std::exchange(activation.record.is_queued_, true)) queued_.push_back(&activation);
}

void save_queue::reply_when_saved(key_activation& activation, key_request_ptr request, key_reply answer) {
  auto& record = activation.record;
  // Without the lease, only an exchange that has yet to be sent can show that the key is still here.
  if (!context_.has_lease()) enqueue(activation);
  if (record.is_saved()) return context_.effects.reply(*request, answer);
  if (request->is_traced) context_.effects.trace(*request, "save", "on a majority of the nodes");
  auto& replies = record.is_queued_ ? record.replies_ : replies_in_flight_;
  replies.push_back({std::move(request), std::move(answer)});
  ++held_replies_;
}

std::size_t save_queue::fill(exchange& command, std::size_t bytes_max) {
  serial_in_flight_ = last_serial_;
  std::size_t bytes = 0;
  for (; !queued_.empty() && bytes < bytes_max; queued_.pop_front()) {
    auto& activation = *in_flight_.emplace_back(queued_.front());
    auto& record = activation.record;
    record.is_queued_ = false;
    record.is_in_flight_ = true;
    bytes += activation.key().size() + record.stored().size() + std::exchange(record.handled_bytes_, 0);
    command.saves.push_back({activation.key(), record.stored()});
    move_all(record.handled_, command.handled);
    move_all(record.dead_reminders_, command.dead_reminders);
    move_all(record.replies_, replies_in_flight_);
  }
  return bytes;
}

std::vector<key_activation*> save_queue::settle() {
  held_replies_ -= replies_in_flight_.size();
  for (const auto& held : std::exchange(replies_in_flight_, {}))
    context_.effects.reply(*held.request, held.answer);
  for (auto* activation : in_flight_) {
    activation->record.is_in_flight_ = false;
    activation->record.saved_.serial = serial_in_flight_;
  }
  return std::exchange(in_flight_, {});
}

void save_queue::abandon(const host_error& cause) const {
  for (const auto& held : replies_in_flight_) context_.effects.reply(*held.request, cause);
  for (const auto* activation : queued_)
    for (const auto& held : activation->record.replies_) context_.effects.reply(*held.request, cause);
}

}  // namespace bulwark::consensus::keys
