// SPDX-License-Identifier: BSD-3-Clause
#include "snapshots.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/actors/core/invariant.hpp"

namespace bulwark::consensus {
namespace {

/// What a log holds of a slot, and of each command in it, besides the payload. It is most of the log where
/// commands are small.
constexpr std::size_t slot_bytes = 64;
constexpr std::size_t command_bytes = 24;

/// Of log to state, see replica_options::cheap_snapshot_bytes.
constexpr std::size_t cheap_ratio = 8;

}  // namespace

// -- giving ------------------------------------------------------------------------------------------

bool snapshot_giver::is_due() const {
  const bool enough_entries = options_.snapshot_entries > 0 && entries_ >= options_.snapshot_entries;
  const auto has_passed = [this](std::size_t least, std::size_t of_state) {
    return least > 0 && bytes_ >= std::max(least, of_state);
  };
  const bool enough_bytes = has_passed(options_.snapshot_bytes, last_bytes_) ||
                            has_passed(options_.cheap_snapshot_bytes, cheap_ratio * last_bytes_);
  return able_ && !saving_ && (enough_entries || enough_bytes || requested_ > 0);
}

void snapshot_giver::on_applied(slot at, const value& what) {
  entries_ += std::max<std::size_t>(1, what.commands.size());
  bytes_ += slot_bytes;
  for (const auto& one : what.commands) bytes_ += command_bytes + one.payload.size();
  if (!is_due()) return;
  if (requested_ > 0) --requested_;
  saving_ = true;
  entries_ = 0;
  bytes_ = 0;
  out_.emit(save_snapshot{at, roster_.current()});
}

void snapshot_giver::on_saved(const snapshot_saved& what) {
  saving_ = false;
  if (what.given_up) return;
  if (what.at == slot::none) able_ = false;
  last_bytes_ = what.bytes;
  newest_ = std::max(newest_, what.at);
  kept_ = std::max(kept_, what.kept);
}

void snapshot_giver::on_installed(slot at) {
  newest_ = std::max(newest_, at);
  kept_ = std::max(kept_, at);
  entries_ = 0;
  bytes_ = 0;
}

void snapshot_giver::on_ask(std::size_t from, const snapshot_ask& what) {
  if (fetching_[from]) return;
  fetching_[from] = true;
  out_.emit(fetch_snapshot{roster_.at(from), what.at, what.offset, options_.learn_bytes});
}

void snapshot_giver::on_fetched(std::size_t peer, snapshot_part part, slot chosen) {
  fetching_[peer] = false;
  if (part.of.at != slot::none) out_.post(roster_.at(peer), snapshot_chunk{std::move(part), chosen});
}

// -- taking in ---------------------------------------------------------------------------------------

void snapshot_receiver::begin(const snapshot_id& which) {
  wanted_ = which;
  stored_ = {};
  question_.reset();
}

void snapshot_receiver::drop() {
  if (stored_.size() > 0) out_.emit(discard_snapshot{});
  begin({});
}

void snapshot_receiver::ask(std::size_t whom, instant now) {
  source_ = whom;
  question_.emplace(whom, probes_, now);
  out_.post(roster_.at(whom), snapshot_ask{wanted_.at, stored_.size()});
}

void snapshot_receiver::store(snapshot_part& part) {
  storing_ = true;
  with_next_ = stored_;
  with_next_.add(part.data);
  out_.emit(store_snapshot_piece{part.of, part.offset, std::move(part.data)});
}

void snapshot_receiver::on_chunk(std::size_t from, snapshot_chunk& what, instant now) {
  auto& [of, offset, data] = what.part;
  if (installing_ || storing_ || of.at <= log_.chosen() || of.total > options_.snapshot_bytes_max) return;
  if (is_receiving() && of.at < wanted_.at) return;
  // Two sources whose bytes differ would otherwise keep restarting each other's transfers.
  if (is_receiving() && from != source_ && of.at == wanted_.at && of != wanted_) return;
  if (of != wanted_) begin(of);
  if (offset == stored_.size() && data.size() <= of.total - offset) {
    source_ = from;
    return store(what.part);
  }
  if (is_receiving()) return;  // a double, or too late: the right piece is on its way
  ask(from, now);
}

bool snapshot_receiver::on_stored(const snapshot_piece_stored& what, bool wanted, instant now) {
  if (!std::exchange(storing_, false)) return true;
  BULWARK_INVARIANT(what.of == wanted_);
  const bool is_lost = what.size < stored_.size();
  const bool had_room = what.size == with_next_.size();
  if (!wanted || wanted_.at <= log_.chosen()) {
    stored_ = with_next_;
    drop();
  } else if (is_lost) {
    drop();
  } else if (!had_room) {
    question_.emplace(source_, probes_, now);  // it is asked for again after a while
  } else {
    stored_ = with_next_;
    return go_on(now);
  }
  return true;
}

bool snapshot_receiver::go_on(instant now) {
  if (stored_.size() < wanted_.total) {
    ask(source_, now);
    return true;
  }
  if (stored_.hash() != wanted_.hash) {
    drop();
    return false;
  }
  installing_ = true;
  out_.emit(install_snapshot{wanted_});
  begin({});
  return true;
}

void snapshot_receiver::advance(const node_set& alive, instant now) {
  if (wanted_.at == slot::none || storing_ || installing_) return;
  if (wanted_.at <= log_.chosen()) return drop();
  if (!is_receiving()) return;
  if (!alive.has(source_))
    question_.reset();  // whoever answers the next question goes on from here
  else if (question_->is_lost(probes_, options_.interval, now))
    ask(source_, now);
}

void snapshot_receiver::on_restored() {
  BULWARK_INVARIANT(installing_);
  installing_ = false;
}

}  // namespace bulwark::consensus
