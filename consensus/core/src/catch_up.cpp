// SPDX-License-Identifier: BSD-3-Clause
#include "catch_up.hpp"

#include <algorithm>
#include <utility>

namespace bulwark::consensus {

namespace {

/// A replica whose disk is slower than its network holds at most this many answers in memory.
constexpr std::size_t unwritten_answers_max = 16;

}  // namespace

void learner::hint(std::size_t member, slot chosen, bool urgent) {
  known_[member] = std::max(known_[member], chosen);
  target_ = std::max(target_, chosen);
  if (urgent) urgent_ = std::max(urgent_, chosen);
}

void learner::on_learned(std::size_t from, const learned& what) {
  hint(from, what.chosen, false);
  const auto before = log_.chosen();
  for (const auto& entry : what.entries)
    if (entry.at == next(log_.chosen())) acceptor_.learn_chosen(entry);
  // One that brings nothing new is a double of an earlier answer; the right one is still to come.
  if (from == source_ && (log_.chosen() > before || what.entries.empty())) question_.reset();
  if (log_.chosen() > before) {
    unwritten_.push_back(out_.write_number());
    urgent_ = std::max(urgent_, what.chosen);  // there is more where this came from
  } else if (what.entries.empty() && from == source_) {
    known_[from] = std::min(known_[from], log_.chosen());  // it has nothing for us: ask another
  }
}

void learner::on_snapshot(std::size_t from, slot chosen) {
  hint(from, chosen, true);
  if (from == source_) question_.reset();
}

void learner::ask_another() {
  source_ = (source_ + 1) % roster_.size();
  question_.reset();
}

std::optional<std::size_t> learner::choose_source(const node_set& alive) const {
  for (std::size_t i = 0; i < roster_.size(); ++i) {
    const auto member = (source_ + i) % roster_.size();
    if (member != roster_.self() && alive.has(member) && known_[member] > log_.chosen()) return member;
  }
  return std::nullopt;
}

/// Heartbeats overtake the log, so the slots that they announce may still be on their way from the leader.
bool learner::has_missed_slots(std::optional<std::size_t> leader, instant now) {
  if (urgent_ > log_.chosen()) return true;
  if (!lag_ || lag_->target <= log_.chosen()) lag_ = {target_, now, probes_.take_mark()};
  return now - lag_->since >= options_.interval && (!leader || probes_.check(*leader, lag_->mark, now));
}

void learner::advance(const node_set& alive, std::optional<std::size_t> leader, instant now) {
  while (!unwritten_.empty() && unwritten_.front() <= out_.durable()) unwritten_.pop_front();
  if (target_ <= log_.chosen()) {
    lag_.reset();
    question_.reset();
    return;
  }
  if (question_ && alive.has(source_) && !question_->is_lost(probes_, options_.interval, now)) return;
  if (question_) ask_another();  // it did not answer
  if (unwritten_.size() >= unwritten_answers_max || !has_missed_slots(leader, now)) return;
  const auto source = choose_source(alive);
  if (!source) return;
  source_ = *source;
  question_.emplace(source_, probes_, now);
  out_.post(roster_.at(source_), learn{next(log_.chosen())});
}

constexpr duration answer_queue_time = std::chrono::milliseconds{150};
/// A later question belongs to another absence.
constexpr duration answer_time_measured_max = std::chrono::seconds{10};

std::size_t teacher::answer_bytes_max(std::size_t peer, slot first, instant now) {
  const auto found = paces_.find(peer);
  if (found == paces_.end()) return options_.learn_bytes;
  auto& last = found->second;
  if (first >= last.continues_at && now - last.answered_at < answer_time_measured_max)
    last.window.on_acknowledged(last.answer_bytes, last.answered_at, now);
  return now - last.answered_at < answer_time_measured_max ? last.window.bytes(now) : options_.learn_bytes;
}

void teacher::send_answer(std::size_t peer, std::vector<chosen_entry> entries, instant now) {
  if (!entries.empty()) {
    const send_window window{{.bytes_min = options_.learn_bytes,
                              .bytes_max = options_.learn_bytes,
                              .queue_time = answer_queue_time,
                              .bytes_floor = options_.learn_bytes / 32}};
    auto& last = paces_.try_emplace(peer, pace{window}).first->second;
    last.continues_at = next(entries.back().at);
    last.answer_bytes = 0;
    for (const auto& entry : entries) last.answer_bytes += bytes_of(entry.what);
    last.answered_at = now;
  }
  out_.post(roster_.at(peer), learned{std::move(entries), log_.chosen()});
}

void teacher::on_learn(std::size_t from, const learn& what, instant now) {
  if (what.first < slot{1}) return;
  if (what.first <= snapshots_.kept()) return snapshots_.on_ask(from, {});
  const auto bytes_max = answer_bytes_max(from, what.first, now);
  if (what.first < log_.first() && what.first <= log_.chosen()) {
    if (fetching_[from]) return;
    fetching_[from] = true;
    const auto last = std::min(previous(log_.first()), log_.chosen());
    return out_.emit(fetch{roster_.at(from), what.first, last, bytes_max});
  }
  std::vector<chosen_entry> entries;
  std::size_t answer_bytes = 0;
  for (auto at = what.first; at <= log_.chosen(); at = next(at)) {
    const auto* held = log_.find(at);
    answer_bytes += held->bytes;
    if (!entries.empty() && answer_bytes > bytes_max) break;
    entries.push_back({at, held->what});
  }
  send_answer(from, std::move(entries), now);
}

void teacher::on_fetched(std::size_t peer, std::vector<chosen_entry> entries, instant now) {
  fetching_[peer] = false;
  // A snapshot may become durable before the values it stands for: after a crash, it is all there is of them.
  if (entries.empty() && snapshots_.newest() != slot::none) return snapshots_.on_ask(peer, {});
  send_answer(peer, std::move(entries), now);
}

}  // namespace bulwark::consensus
