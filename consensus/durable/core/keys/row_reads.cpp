// SPDX-License-Identifier: BSD-3-Clause
#include "row_reads.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/table/key_records.hpp"
#include "key_activation.hpp"

namespace bulwark::consensus::keys {

namespace {

/// Further cold rows wait for one of these, and then go together.
constexpr std::size_t cold_reads_max = 8;

template <class Element>
void move_first(std::deque<Element>& source, std::size_t count, std::deque<Element>& target) {
  const auto end = source.begin() + static_cast<std::ptrdiff_t>(count);
  target.insert(target.begin(), std::make_move_iterator(source.begin()), std::make_move_iterator(end));
  source.erase(source.begin(), end);
}

/// `positions` must ascend. The other elements keep their order.
template <class Element>
void move_some(std::deque<Element>& source, const std::vector<std::size_t>& positions,
               std::deque<Element>& target) {
  if (positions.empty()) return;
  for (const auto position : positions) target.push_back(std::exchange(source[position], nullptr));
  const auto end = source.begin() + static_cast<std::ptrdiff_t>(positions.back() + 1);
  source.erase(std::remove(source.begin(), end, nullptr), end);
}

}  // namespace

std::size_t row_reads::slow_loads() const {
  if (!context_.table.has_rows()) return from_replica_.keys.size();
  auto loads = from_leader_.keys.size() + from_disk_.keys.size();
  for (const auto& [number, waiting] : cold_reads_) loads += waiting.keys.size();
  return loads;
}

/// The replica is searched by one read at a time.
bool row_reads::wants_timers(const lane& waiting) const {
  const auto is_searching = [](const auto& entry) { return entry.second.is_reading_timers; };
  if (!waiting.wants_timers || &waiting != &from_replica_) return waiting.wants_timers;
  return !from_disk_.wants_timers && std::ranges::none_of(cold_reads_, is_searching);
}

bool row_reads::needs_read(row_source source) const {
  if (!context_.table.has_rows() || (source == row_source::leader && has_leader_failed_)) return false;
  const auto& waiting = source == row_source::replica ? from_replica_ : from_leader_;
  return !waiting.is_reading && (waiting.has_rows() || wants_timers(waiting));
}

read_rows row_reads::query_for(const lane& waiting, std::size_t bytes_max) const {
  constexpr std::size_t rows_max = 4096;
  read_rows query{.bytes_max = bytes_max};
  const auto loads = std::min({waiting.keys.size(), rows_max, 1 + bytes_max / (record_bytes_ + 1)});
  for (std::size_t index = 0; index < loads; ++index) query.keys.push_back(waiting.keys[index]->key());
  for (std::size_t index = 0; index < std::min(waiting.lookups.size(), rows_max); ++index)
    query.requests.push_back(waiting.lookups[index]->id);
  return query;
}

read_rows row_reads::begin_read(row_source source, std::size_t bytes_max) {
  return begin(source == row_source::replica ? from_replica_ : from_leader_, bytes_max);
}

read_rows row_reads::begin(lane& waiting, std::size_t bytes_max) {
  waiting.is_reading = true;
  waiting.is_reading_timers = wants_timers(waiting);
  if (waiting.is_reading_timers) waiting.wants_timers = false;
  auto query = query_for(waiting, bytes_max);
  query.finds_reminders = waiting.is_reading_timers;
  query.finds_expired = waiting.is_reading_expired = waiting.is_reading_timers && wants_expired_;
  query.now_ms = context_.table.sent_ms;
  return query;
}

row_reads::progress row_reads::end_read(row_source source, found_rows& found) {
  return take(source == row_source::replica ? from_replica_ : from_leader_, found);
}

row_reads::progress row_reads::end_cached_read(cached_rows& cached) {
  move_some(from_replica_.keys, cached.cold_keys, from_disk_.keys);
  move_some(from_replica_.lookups, cached.cold_requests, from_disk_.lookups);
  if (cached.are_timers_cold && std::exchange(from_replica_.is_reading_timers, false))
    from_disk_.wants_timers = true;
  return take(from_replica_, cached.found);
}

bool row_reads::needs_cold_read() const {
  return cold_reads_.size() < cold_reads_max && (from_disk_.has_rows() || from_disk_.wants_timers);
}

cold_read row_reads::begin_cold_read(std::size_t bytes_max) {
  auto query = begin(from_disk_, bytes_max);
  auto& waiting = cold_reads_[++last_cold_read_];
  move_first(from_disk_.keys, query.keys.size(), waiting.keys);
  move_first(from_disk_.lookups, query.requests.size(), waiting.lookups);
  waiting.is_reading_timers = query.finds_reminders;
  waiting.is_reading_expired = query.finds_expired;
  return {last_cold_read_, std::move(query)};
}

row_reads::progress row_reads::end_cold_read(std::uint64_t number, found_rows& found) {
  auto waiting = std::move(cold_reads_.extract(number).mapped());
  auto made = take(waiting, found);
  // A reply may have room for only the first rows.
  move_first(waiting.keys, waiting.keys.size(), from_disk_.keys);
  move_first(waiting.lookups, waiting.lookups.size(), from_disk_.lookups);
  return made;
}

row_reads::progress row_reads::take(lane& waiting, found_rows& found) {
  waiting.is_reading = false;
  if (found.revision == 0) on_failed(waiting);
  progress made;
  for (auto& stored : found.records) {
    auto* const activation = waiting.keys.front();
    waiting.keys.pop_front();
    if (found.revision < revisions_.needed_for(activation->key())) {
      from_leader_.keys.push_back(activation);
      continue;
    }
    auto row = summary_of(activation->key(), stored);
    if (activation->record.is_loaded()) {
      made.with_row.emplace_back(activation)->record.learn_row(std::move(row), std::move(stored.state.bytes));
    } else {
      made.loaded.emplace_back(activation)->record.load(std::move(stored), std::move(row));
    }
  }
  for (auto& record : found.requests) {
    auto lookup = std::move(waiting.lookups.front());
    waiting.lookups.pop_front();
    if (found.revision < revisions_.needed_for(lookup->id)) {
      from_leader_.lookups.push_back(std::move(lookup));
      continue;
    }
    const auto& clocks = context_.table.clocks;
    const auto now_ms = is_receipt_name(lookup->id) ? clocks.receipts_ms
                                                    : std::min(context_.table.sent_ms, clocks.requests_ms);
    lookup->row = summary_of(lookup->id, record);
    if (lookup->record) continue;
    lookup->record = record.expires_ms > now_ms ? std::move(record) : request_record{};
    made.looked_up.push_back(std::move(lookup));
  }
  if (&waiting != &from_replica_) recent_slow_loads_ += made.loaded.size();
  if (!waiting.is_reading_timers) return made;
  // The leader's reply counts even if newer saves have overtaken it, because their views begin searches, too.
  if (found.revision < (&waiting == &from_leader_ ? 1 : revisions_.needed_for_timers())) {
    from_leader_.wants_timers = true;
    return made;
  }
  std::erase_if(found.timers.expired_requests,
                [&](const request_change& old) { return found.revision < revisions_.needed_for(old.id); });
  if (waiting.is_reading_expired) wants_expired_ = found.timers.has_more_expired;
  made.timers = std::move(found.timers);
  return made;
}

void row_reads::on_failed(lane& waiting) {
  if (&waiting == &from_leader_) {
    has_leader_failed_ = true;
    return;
  }
  std::ranges::move(waiting.keys, std::back_inserter(from_leader_.keys));
  std::ranges::move(waiting.lookups, std::back_inserter(from_leader_.lookups));
  waiting.keys.clear();
  waiting.lookups.clear();
}

void row_reads::fill(exchange& command, std::size_t bytes_max) {
  if (!needs_exchange()) return;
  auto query = query_for(from_replica_, bytes_max);
  command.loads = std::move(query.keys);
  command.lookups = std::move(query.requests);
  lookups_in_exchange_ = command.lookups.size();
}

row_reads::progress row_reads::settle(view& reply) {
  has_leader_failed_ = false;
  recent_slow_loads_ = 0;
  from_replica_.wants_timers = context_.table.has_rows();
  // A search after every view would find a few expired rows each time, and so cause the next exchange.
  if (context_.now() >= next_period_) {
    next_period_ = context_.now() + holder_renewal * 4 / 5;
    wants_expired_ = true;
    revisions_.note_timer(std::exchange(revision_of_last_period_, reply.extension.revision));
  }

  progress made;
  std::size_t bytes = 0;
  for (auto& stored : reply.loaded) {
    bytes += stored.size();
    made.loaded.emplace_back(from_replica_.keys.front())->record.load(std::move(stored), std::nullopt);
    from_replica_.keys.pop_front();
  }
  if (!made.loaded.empty()) record_bytes_ = bytes / made.loaded.size();
  if (context_.table.has_rows()) record_bytes_ = 0;
  // A table of version 1 has no request records.
  if (const auto asked = std::exchange(lookups_in_exchange_, 0); !reply.is_version_2)
    reply.requests.resize(asked);
  for (auto& record : reply.requests) {
    made.looked_up.emplace_back(std::move(from_replica_.lookups.front()))->record = std::move(record);
    from_replica_.lookups.pop_front();
  }
  return made;
}

}  // namespace bulwark::consensus::keys
