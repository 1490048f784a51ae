// SPDX-License-Identifier: BSD-3-Clause
#include "save_queue.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "bulwark/actors/core/invariant.hpp"
#include "core/table/key_records.hpp"
#include "core/table/state_patch.hpp"
#include "key_activation.hpp"

namespace bulwark::consensus::keys {

namespace {

template <class Item>
void move_all(std::vector<Item>& source, std::vector<Item>& target) {
  std::ranges::move(std::exchange(source, {}), std::back_inserter(target));
}

}  // namespace

void key_record::load(kept_key stored, std::optional<record_summary> row) {
  for (auto& extension : stored.extensions) extension.expires_ms = 0;
  stored_ = std::move(stored);
  row_ = std::move(row);
}

/// Under a higher token, unsaved outbox entries would look older than the last save.
void save_queue::set_token(key_activation& activation, std::uint64_t token) const {
  auto& record = activation.record;
  if (record.is_saved() && token > record.token()) record.saved_ = {token, last_serial_};
}

void save_queue::number_outbox(const key_activation& activation, kept_key& stored) {
  for (auto& extension : stored.extensions)
    for (auto& entry : extension.outbox)
      if (entry.position == outbox_position{}) entry.position = {activation.record.token(), next_serial()};
}

bool save_queue::change(key_activation& activation, kept_key stored) {
  auto& record = activation.record;
  if (stored == record.stored()) return false;
  number_outbox(activation, stored);
  if (!record.replaced_state_) record.replaced_state_ = std::move(record.stored_->state.bytes);
  record.stored_ = std::move(stored);
  enqueue(activation);
  return true;
}

void save_queue::change_lazily(key_activation& activation, kept_key stored) {
  const bool was_due = is_due_;
  change(activation, std::move(stored));
  is_due_ = was_due;
}

void save_queue::add(key_activation& activation, handled_request handled) {
  activation.record.handled_bytes_ += handled.key.size() + handled.request.size() + handled.record.size();
  activation.record.handled_.push_back(std::move(handled));
  enqueue(activation);
}

void save_queue::add(key_activation& activation, request_change change) {
  activation.record.handled_bytes_ += change.id.size() + change.record.size();
  activation.record.request_changes_.push_back(std::move(change));
  enqueue(activation);
}

void save_queue::add(key_activation& activation, dead_reminder reminder) {
  activation.record.dead_reminders_.push_back(std::move(reminder));
  enqueue(activation);
}

void save_queue::enqueue(key_activation& activation) {
  BULWARK_INVARIANT(!activation.offer.is_open());
  if (!std::exchange(activation.record.is_queued_, true)) queued_.push_back(&activation);
  is_due_ = true;
}

void save_queue::reply_when_saved(key_activation& activation, key_request_ptr request, key_reply answer) {
  auto& record = activation.record;
  held_reply held{std::move(request), std::move(answer)};
  // If the lease does not show that the key is still here, an exchange must.
  if (context_.settings.is_preemptible && !held.request->allows_stale_reply)
    held.needed_exchange = held.request->next_exchange;
  if (!context_.has_lease()) held.needed_exchange = next_exchange();
  ++held_replies_;
  if (held.request->is_traced && (!record.is_saved() || held.needed_exchange > exchanges_answered_))
    context_.effects.trace(*held.request, "save", "on a majority of the nodes");
  if (record.is_saved()) return release(std::move(held));
  if (record.is_queued_) is_due_ = true;
  (record.is_queued_ ? record.replies_ : replies_in_flight_).push_back(std::move(held));
}

void save_queue::release(held_reply held) {
  if (held.needed_exchange > exchanges_sent_) return unconfirmed_.push_back(std::move(held));
  if (held.needed_exchange > exchanges_answered_) return replies_in_flight_.push_back(std::move(held));
  --held_replies_;
  context_.effects.reply(*held.request, held.answer);
}

record_change save_queue::make_save(const key_activation& activation, kept_key stored,
                                    record_summary& row) const {
  const auto& record = activation.record;
  set_expiry(stored, context_.latest_clocks().keys_ms);
  row = summary_of(activation.key(), stored);
  record_change made{activation.key(), std::move(stored)};
  if (!record.row_) return made;
  made.replaces = *record.row_;
  made.patch = make_patch(record.replaced_state_ ? *record.replaced_state_ : record.stored().state.bytes,
                          made.what.state.bytes);
  if (!made.patch.empty()) std::string{}.swap(made.what.state.bytes);
  return made;
}

void save_queue::note_write(const key_activation& activation, std::uint64_t revision) {
  // A replica that lags by this much answers no search anyway.
  constexpr std::int64_t soon_ms = 2000;
  revisions_.note_write(activation.key(), revision);
  const auto& alarms = activation.stored().alarms;
  if (alarms.empty() || alarms.front().due_ms > context_.table.sent_ms + soon_ms) return;
  revisions_.note_timer(revision);
  if (alarms.front().due_ms > context_.table.sent_ms) near_reminders_.push_back(alarms.front().due_ms);
}

record_change save_queue::save_for(const key_activation& activation, offered_record& after) {
  number_outbox(activation, after.stored);
  return make_save(activation, after.stored, after.row);
}

void save_queue::adopt(key_activation& activation, offered_record after, std::uint64_t revision) {
  // Only a view tells the size of the table, and the other hosts may be filling it as quickly.
  constexpr std::uint64_t hosts_assumed = 8;
  const auto bytes_before = activation.record.row_->bytes;
  if (after.row.bytes > bytes_before) adopted_bytes_ += after.row.bytes - bytes_before;
  if (after.row.bytes != bytes_before &&
      context_.table.key_bytes + hosts_assumed * adopted_bytes_ >= context_.settings.bytes_max)
    is_due_ = true;
  activation.record.load(std::move(after.stored), std::move(after.row));
  activation.record.saved_.serial = last_serial_;
  note_write(activation, revision);
}

void save_queue::unload(key_activation& activation, std::uint64_t revision) {
  activation.record.stored_.reset();
  activation.record.saved_.serial = last_serial_;
  revisions_.note_write(activation.key(), revision);
}

std::size_t save_queue::add_save(key_activation& activation, exchange& command) const {
  auto stored = activation.stored();
  if (context_.table.has_rows()) {
    if (context_.table.are_resets_full && stored.default_version != 0 && is_blank(stored))
      command.extension.untracked_default = std::exchange(stored.default_version, 0);
    record_summary row;
    auto change = make_save(activation, std::move(stored), row);
    if (std::exchange(activation.record.row_, std::move(row)))
      return command.extension.records.emplace_back(std::move(change)).size();
    stored = std::move(change.what);  // The key was loaded before the table reached version 7.
  }
  command.saves.push_back({activation.key(), std::move(stored)});
  return activation.key().size() + command.saves.back().what.size();
}

std::size_t save_queue::fill(exchange& command, std::size_t bytes_max) {
  ++exchanges_sent_;
  adopted_bytes_ = 0;
  move_all(unconfirmed_, replies_in_flight_);
  serial_in_flight_ = last_serial_;
  std::size_t bytes = 0;
  for (; !queued_.empty() && bytes < bytes_max; queued_.pop_front()) {
    auto& activation = *in_flight_.emplace_back(queued_.front());
    auto& record = activation.record;
    record.is_queued_ = false;
    record.is_in_flight_ = true;
    bytes += add_save(activation, command) + std::exchange(record.handled_bytes_, 0);
    record.replaced_state_.reset();
    move_all(record.request_changes_, command.extension.requests);
    move_all(record.handled_, command.handled);
    move_all(record.dead_reminders_, command.dead_reminders);
    move_all(record.replies_, replies_in_flight_);
  }
  is_due_ = !queued_.empty();
  return bytes;
}

std::vector<key_activation*> save_queue::settle() {
  exchanges_answered_ = exchanges_sent_;
  for (auto& held : std::exchange(replies_in_flight_, {})) {
    if (const auto& lookup = held.request->lookup) revisions_.note_write(lookup->id, context_.table.revision);
    release(std::move(held));
  }
  for (auto* activation : in_flight_) {
    activation->record.is_in_flight_ = false;
    activation->record.saved_.serial = serial_in_flight_;
    note_write(*activation, context_.table.revision);
  }
  return std::exchange(in_flight_, {});
}

void save_queue::abandon(const host_error& cause) const {
  for (const auto& held : replies_in_flight_) context_.effects.reply(*held.request, cause);
  for (const auto& held : unconfirmed_) context_.effects.reply(*held.request, cause);
  for (const auto* activation : queued_)
    for (const auto& held : activation->record.replies_) context_.effects.reply(*held.request, cause);
}

}  // namespace bulwark::consensus::keys
