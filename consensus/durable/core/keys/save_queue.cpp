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

std::vector<element_write> take_writes(kept_key& stored) {
  std::vector<element_write> writes;
  if (!stored.extension().writes.empty())
    stored.change_extension([&](key_extension& extension) { writes.swap(extension.writes); });
  return writes;
}

}  // namespace

void key_record::load(kept_key stored, std::optional<record_summary> row) {
  for (auto& extension : stored.extensions) extension.expires_ms = 0;
  stored.entries = {};
  stored_ = std::move(stored);
  row_ = std::move(row);
  replaced_state_.reset();
}

void key_record::learn_row(record_summary row, std::string state) {
  row_ = std::move(row);
  replaced_state_ = std::move(state);
}

bool key_record::knows_replaced_rows() const {
  return row_ &&
         std::ranges::all_of(handled_, [](const auto& request) { return request.lookup->row.has_value(); });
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
  auto writes = take_writes(stored);
  record.handled_bytes_ += size_of_writes(writes);
  move_all(writes, record.elements_);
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

void save_queue::add(key_activation& activation, unsaved_request request) {
  activation.record.handled_bytes_ += request.lookup->id.size() + request.handled.record.size();
  activation.record.handled_.push_back(std::move(request));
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

void save_queue::ask_for_row(key_activation& activation) {
  auto& record = activation.record;
  if (record.knows_row() || !record.is_loaded() || !context_.table.has_rows()) return;
  if (!std::exchange(record.has_asked_for_row_, true)) reads_.add(activation);
}

void save_queue::on_rows_read() {
  for (; !awaiting_rows_.empty() && awaiting_rows_.front()->record.knows_replaced_rows();
       awaiting_rows_.pop_front()) {
    queued_.push_back(awaiting_rows_.front());
    is_due_ = true;
  }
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
  stored.entries = context_.indexer.entries_of(stored);
  row = summary_of(activation.key(), stored);
  record_change made{activation.key(), std::move(stored), *record.row_};
  const auto& replaced = record.replaced_state_ ? *record.replaced_state_ : record.stored().state.bytes;
  made.is_in_feed = context_.indexer.has_feed() && replaced != made.what.state.bytes;
  if (!made.is_in_feed) made.patch = make_patch(replaced, made.what.state.bytes);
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
  auto elements = take_writes(after.stored);
  auto made = make_save(activation, after.stored, after.row);
  made.elements = std::move(elements);
  return made;
}

void save_queue::adopt(key_activation& activation, offered_record after, std::uint64_t revision) {
  // Only a view tells the size of the table, and the other hosts may be filling it as quickly.
  constexpr std::uint64_t hosts_assumed = 8;
  const auto bytes_before = activation.record.row_->bytes + activation.record.row_->element_bytes;
  const auto bytes_after = after.row.bytes + after.row.element_bytes;
  if (bytes_after > bytes_before) adopted_bytes_ += bytes_after - bytes_before;
  if (bytes_after != bytes_before &&
      context_.table.key_bytes + hosts_assumed * adopted_bytes_ >= context_.bytes_max())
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
  if (!context_.table.has_rows()) {
    command.saves.push_back({activation.key(), std::move(stored)});
    return activation.key().size() + command.saves.back().what.size();
  }
  if (context_.table.are_resets_full && stored.default_version != 0 && is_blank(stored))
    command.extension.untracked_default = std::exchange(stored.default_version, 0);
  record_summary row;
  command.extension.records.push_back(make_save(activation, std::move(stored), row));
  activation.record.row_ = std::move(row);
  const auto bytes = command.extension.records.back().size();
  command.extension.records.back().elements = std::exchange(activation.record.elements_, {});
  return bytes;
}

void save_queue::add_request(unsaved_request request, exchange& command) const {
  auto [handled, lookup] = std::move(request);
  if (!context_.table.has_rows()) return command.handled.push_back(std::move(handled));
  const auto clocks = context_.latest_clocks();
  handled.record.expires_ms = handled.is_receipt ? clocks.receipts_ms + command.receipt_retention_ms
                                                 : clocks.requests_ms + context_.table.request_retention_ms;
  const auto replaced = std::exchange(*lookup->row, summary_of(lookup->id, handled.record));
  command.extension.requests.push_back({lookup->id, replaced, std::move(handled.record)});
}

std::size_t save_queue::fill(exchange& command, std::size_t bytes_max) {
  ++exchanges_sent_;
  adopted_bytes_ = 0;
  move_all(unconfirmed_, replies_in_flight_);
  serial_in_flight_ = last_serial_;
  std::size_t bytes = 0;
  for (; !queued_.empty() && bytes < bytes_max; queued_.pop_front()) {
    auto& activation = *queued_.front();
    auto& record = activation.record;
    if (context_.table.has_rows() && !record.knows_replaced_rows()) {
      ask_for_row(activation);
      awaiting_rows_.push_back(&activation);
      continue;
    }
    in_flight_.push_back(&activation);
    record.is_queued_ = false;
    record.is_in_flight_ = true;
    bytes += add_save(activation, command) + std::exchange(record.handled_bytes_, 0);
    record.replaced_state_.reset();
    for (auto& request : std::exchange(record.handled_, {})) add_request(std::move(request), command);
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
  for (const auto* keys : {&queued_, &awaiting_rows_})
    for (const auto* activation : *keys)
      for (const auto& held : activation->record.replies_) context_.effects.reply(*held.request, cause);
}

}  // namespace bulwark::consensus::keys
