// SPDX-License-Identifier: BSD-3-Clause
#include "leader.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/actors/core/invariant.hpp"

namespace bulwark::consensus {

void leader::take_over(ballot under, instant now) {
  phase_ = phase::preparing;
  under_ = under;
  promises_.begin();
  recovered_.clear();
  flying_.clear();
  asked_.clear();
  streams_.clear();
  closed_ = false;
  progress_since_ = now;
  acceptor_.promise_own(under);
  question_ = {under, log_.chosen(), {}};
  for (std::size_t i = 0; i < roster_.size(); ++i)
    if (i != roster_.self() && roster_.is_voter(i)) out_.post_when_durable(roster_.at(i), question_to(i));
  // What this acceptor holds is taken from the log itself once it is needed.
  out_.post_when_durable(roster_.at(roster_.self()), promise{under, log_.chosen(), 0, 1, {}});
}

prepare leader::question_to(std::size_t whom) const {
  auto question = question_;
  question.disk = roster_.disk_of(whom);
  return question;
}

leader::unproposed leader::step_down() {
  unproposed left;
  for (auto& one : waiting_) left.waiting.push_back(std::move(one.what));
  waiting_.clear();
  waiting_bytes_ = 0;
  if (phase_ == phase::proposing)
    for (auto at = std::max(next(barrier_), next(log_.chosen())); at < next_; at = next(at))
      if (const auto& what = log_.find(at)->what; !is_configuration(what)) left.in_flight.push_back(what);
  flying_.clear();
  recovered_.clear();
  configuration_.reset();
  phase_ = phase::idle;
  return left;
}

bool leader::submit(command&& what, instant now) {
  if (waiting_.size() >= options_.waiting_commands) return false;
  if (waiting_bytes_ + what.payload.size() > options_.waiting_bytes && !waiting_.empty()) return false;
  waiting_bytes_ += what.payload.size();
  waiting_.push_back({std::move(what), now + options_.request_timeout});
  return true;
}

void leader::on_promise(std::size_t from, promise what) {
  if (phase_ != phase::preparing || what.under != under_) return;
  if (!promises_.take(from, std::move(what))) return;
  // The questions left together with the own promise.
  if (from == roster_.self())
    for (std::size_t i = 0; i < roster_.size(); ++i)
      if (i != from && roster_.is_voter(i)) asked_[i] = probes_.take_mark();
  if (!roster_.may_elect(promises_.complete())) return;
  phase_ = phase::catching_up;
  catch_up_to_ = std::max(promises_.chosen_max(), log_.chosen());
  recovered_ = promises_.take_accepted(catch_up_to_);
  for (auto at = next(catch_up_to_); at <= log_.last(); at = next(at))
    if (const auto* held = log_.find(at)) phase_one::merge(recovered_, {at, held->under, held->what});
}

void leader::start_proposing() {
  phase_ = phase::proposing;
  next_ = next(log_.chosen());
  const auto recovered_last = recovered_.empty() ? slot::none : recovered_.rbegin()->first;
  barrier_ = next(std::max(recovered_last, log_.chosen()));
}

bool leader::is_stuck(instant now) const {
  return phase_ == phase::catching_up && now - progress_since_ > options_.interval + options_.timeout;
}

instant leader::next_deadline() const {
  const bool may_open = phase_ == phase::proposing && flying_.empty() && !paused_ && !closed_;
  return may_open ? gathering_.deadline(waiting_.size()) : instant::max();
}

value leader::next_batch(instant now, const std::function<bool(const command&)>& still_wanted) {
  std::vector<command> batch;
  std::size_t batch_bytes = 0;
  while (!waiting_.empty() && batch.size() < options_.batch_commands) {
    auto& [first, until] = waiting_.front();
    if (!batch.empty() && batch_bytes + first.payload.size() > options_.batch_bytes) break;
    waiting_bytes_ -= first.payload.size();
    if (now < until && still_wanted(first)) {
      batch_bytes += first.payload.size();
      batch.push_back(std::move(first));
    }
    waiting_.pop_front();
  }
  return {std::move(batch)};
}

std::optional<value> leader::next_value(instant now,
                                        const std::function<bool(const command&)>& still_wanted) {
  if (next_ < barrier_) {
    const auto found = recovered_.find(next_);
    return found == recovered_.end() ? value{} : std::move(found->second.what);
  }
  if (next_ == barrier_) {
    recovered_.clear();
    return value{};
  }
  if (configuration_) return std::exchange(configuration_, std::nullopt);
  if (paused_) return std::nullopt;
  // Two slots (of 64) go out as soon as there is anything; behind them commands gather to batches, since each
  // slot costs every node a packet and its share of an fsync.
  const auto eager_slots = std::max<std::size_t>(1, options_.window / 32);
  const bool full = waiting_.size() >= options_.batch_commands || waiting_bytes_ >= options_.batch_bytes;
  if (waiting_.empty()) return std::nullopt;
  if (!full && (flying_.size() >= eager_slots || gathering_.holds(waiting_.size(), waiting_bytes_, now)))
    return std::nullopt;
  auto batch = next_batch(now, still_wanted);
  if (batch.commands.empty()) return std::nullopt;
  gathering_.on_opened(batch.commands.size(), now);
  return batch;
}

void leader::advance(const election& links, instant now,
                     const std::function<bool(const command&)>& still_wanted) {
  if (phase_ == phase::catching_up) {
    if (progress_at_ != log_.chosen()) {
      progress_at_ = log_.chosen();
      progress_since_ = now;
    }
    if (log_.chosen() >= catch_up_to_) start_proposing();
  }
  if (phase_ != phase::proposing) return;
  if (flying_.empty()) gathering_.on_idle(waiting_.size(), now);

  const auto first = next_;
  while (flying_.size() < options_.window && !closed_) {
    const auto what = next_value(now, still_wanted);
    if (!what) break;
    acceptor_.accept_own(next_, under_, *what);
    flying_.emplace_back();
    next_ = next(next_);
    closed_ = is_configuration(*what);
  }
  for (std::size_t i = 0; i < roster_.size() && !flying_.empty(); ++i)
    if (roster_.is_peer(i) && links.is_linked(i)) send_slots(i, now);
  if (next_ > first)
    out_.post_when_durable(roster_.at(roster_.self()), accepted{under_, first, previous(next_)});
}

peer_stream& leader::stream_to(std::size_t peer) {
  return streams_.try_emplace(peer, options_).first->second;
}

void leader::send_slots(std::size_t peer, instant now) {
  auto& stream = stream_to(peer);
  slot run_first{};
  std::vector<value> run;
  std::size_t run_bytes = 0;
  const auto flush = [&] {
    if (run.empty()) return;
    out_.post(roster_.at(peer), accept{under_, run_first, std::exchange(run, {}), log_.chosen(),
                                       roster_.current().at, roster_.disk_of(peer)});
    run_bytes = 0;
  };
  for (auto at = stream.next_slot(log_.chosen(), now); at && *at < next_;
       at = stream.next_slot(log_.chosen(), now)) {
    if (flying_[number(*at) - number(next(log_.chosen()))].accepted_by.has(peer) ||
        stream.is_in_flight(*at)) {
      stream.skip(*at);
      flush();
      continue;
    }
    const auto* held = log_.find(*at);
    stream.on_sent(*at, held->bytes, probes_.take_mark(), now);
    if (run.empty()) run_first = *at;
    run.push_back(held->what);
    run_bytes += held->bytes;
    if (run_bytes >= options_.batch_bytes) flush();
  }
  flush();
}

void leader::ask_for_promise(std::size_t peer) {
  asked_[peer] = probes_.take_mark();
  out_.post(roster_.at(peer), question_to(peer));
}

void leader::on_probe_returned(std::size_t peer, instant now) {
  const auto has_returned = [&](delivery_probes::mark sent) { return probes_.has_returned(peer, sent); };
  if (phase_ == phase::proposing) stream_to(peer).drop_lost(has_returned, now);
  if (phase_ == phase::preparing && asked_.contains(peer) && !promises_.complete().has(peer) &&
      has_returned(asked_[peer]))
    ask_for_promise(peer);
}

void leader::on_accepted(std::size_t from, const accepted& what, instant now) {
  if (phase_ != phase::proposing || what.under != under_) return;
  if (from != roster_.self()) stream_to(from).on_accepted(what.first, what.last, now);
  const auto begin = next(log_.chosen());
  for (auto at = std::max(what.first, begin); at <= what.last && at < next_; at = next(at))
    flying_[number(at) - number(begin)].accepted_by.add(from);
  while (!flying_.empty() && roster_.may_choose(flying_.front().accepted_by)) {
    flying_.pop_front();
    log_.choose_accepted(next(log_.chosen()), under_);
  }
  BULWARK_INVARIANT(number(log_.chosen()) + flying_.size() + 1 == number(next_));
}

void leader::tell_chosen(const election& links) {
  if (phase_ != phase::proposing) return;
  for (std::size_t i = 0; i < roster_.size(); ++i)
    if (i != roster_.self() && links.is_linked(i))
      out_.post(roster_.at(i), chosen_up_to{under_, log_.chosen()});
}

void leader::on_interval(const election& links, instant now) {
  // Nobody counts as asked before the own promise is durable: a restart must never use this ballot again.
  if (phase_ == phase::preparing)
    for (const auto& [peer, sent] : asked_)
      if (!promises_.complete().has(peer)) probes_.check(peer, sent, now);
  if (phase_ != phase::proposing) return;
  for (std::size_t i = 0; i < roster_.size(); ++i) {
    if (!roster_.is_peer(i) || !links.is_linked(i)) continue;
    out_.post(roster_.at(i), chosen_up_to{under_, log_.chosen()});
    if (const auto sent = stream_to(i).overdue(now)) probes_.check(i, *sent, now);
  }
}

}  // namespace bulwark::consensus
