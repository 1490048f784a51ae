// SPDX-License-Identifier: BSD-3-Clause
#include "key_offers.hpp"

#include <algorithm>

#include "core/table/key_records.hpp"
#include "key_activation.hpp"

namespace bulwark::consensus::keys {

namespace {

/// A larger change is saved by its own host, which paces its writes, and does not travel through the caller.
constexpr std::size_t offer_bytes_max = 32u << 10;
/// To revoke an offer fails the host's other offers, too. So a shard that must move waits for this long.
constexpr duration offer_time_while_moving = std::chrono::milliseconds{200};

key_reply reply_of(commit_offer offer) { return std::make_shared<commit_offer>(std::move(offer)); }

}  // namespace

std::optional<key_reply> key_offers::run(key_activation& activation, const key_request& request) {
  using key_control::lock_step;
  if (request.as<name_lookup>() || request.as<name_offer>()) {
    if (const auto& state = activation.stored().state; state != packed{})
      return reply_of({.kind = offer_kind::decided, .change = {.what = {state}}});
    if (const auto* offer = request.as<name_offer>()) return offer_name(activation, *offer, request.deadline);
    return reply_of({offer_kind::unchanged});
  }
  const auto* operation = request.as<lock_operation>();
  if (!operation) return std::nullopt;
  if (activation.offer.is_open()) return close(activation, *operation);
  if (operation->step == lock_step::offer) return offer_key(activation, *operation);
  if (operation->step == lock_step::committed) return empty_reply{};
  return std::nullopt;
}

key_reply key_offers::offer_key(key_activation& activation, const lock_operation& operation) {
  const auto* lock = key_locks::hold_of(activation, operation.attempt);
  if (!lock || lock->calls() != operation.calls) return key_locks::lost_hold_error();
  if (lock->has_changed())
    return open(activation, operation.attempt.number, lock->after_commit(activation.stored()),
                lock->deadline());
  locks_.end_hold(activation);
  return reply_of({offer_kind::unchanged});
}

key_reply key_offers::offer_name(key_activation& activation, const name_offer& request, instant deadline) {
  if (context_.table.is_full) return reply_of({offer_kind::declined});
  const auto retention_ms =
      std::chrono::ceil<std::chrono::milliseconds>(context_.settings.name_retention).count();
  return open(
      activation, request.attempt,
      {.state = request.decision, .extensions = {{.outbox = request.outbox, .retention_ms = retention_ms}}},
      std::min(context_.now() + request.hold_time, deadline));
}

key_reply key_offers::open(key_activation& activation, std::uint64_t attempt, kept_key after,
                           instant deadline) {
  const auto& table = context_.table;
  if (table.guard.value == 0 || !table.is_version_9 || !activation.record.knows_row() ||
      (table.are_resets_full && is_blank(after)))
    return reply_of({offer_kind::declined});
  offered_record record{std::move(after)};
  auto change = saves_.save_for(activation, record);
  if (change.size() > offer_bytes_max) return reply_of({offer_kind::declined});
  activation.offer.state_ = std::make_unique<offer_slot::state>(
      offer_slot::state{attempt, std::move(record), context_.now(), deadline});
  wakeups_.wake_by(activation, deadline);
  return reply_of({offer_kind::offered, table.guard, std::move(change)});
}

std::optional<key_reply> key_offers::close(key_activation& activation, const lock_operation& operation) {
  using key_control::lock_step;
  auto& offer = activation.offer.state_;
  // An `abort` may be a late one from before the attempt took the key again, so it proves nothing.
  if (operation.step == lock_step::abort || operation.step == lock_step::commit) return empty_reply{};
  if (offer->is_revoked || offer->attempt != operation.attempt.number) return key_locks::lost_hold_error();
  if (operation.step == lock_step::withdraw || operation.step == lock_step::prepare) {
    offer.reset();
    return std::nullopt;
  }
  if (operation.step != lock_step::committed) return key_locks::lost_hold_error();
  if (operation.revision == 0) {
    revoke(activation);
    return empty_reply{};
  }
  // The actor of a name has not seen the change, and could still accept a proposal.
  if (!activation.lock.is_held()) actors_.stop(activation);
  key_locks::end_committed_hold(activation);
  saves_.adopt(activation, std::move(offer->after), operation.revision);
  offer.reset();
  return empty_reply{};
}

void key_offers::attend(key_activation& activation, bool is_moving) {
  auto& offer = *activation.offer.state_;
  if (offer.is_revoked) return;
  if (is_moving) offer.deadline = std::min(offer.deadline, offer.since + offer_time_while_moving);
  if (context_.now() < offer.deadline) return wakeups_.wake_by(activation, offer.deadline);
  revoke(activation);
}

void key_offers::revoke(key_activation& activation) {
  activation.offer.state_->is_revoked = true;
  revoked_.push_back(&activation);
}

void key_offers::fill(exchange& command) {
  in_flight_ = std::exchange(revoked_, {});
  command.extension.renews_guard = !in_flight_.empty();
}

void key_offers::settle(const view& reply) {
  for (auto* activation : std::exchange(in_flight_, {})) {
    locks_.end_hold(*activation);
    actors_.stop(*activation);
    saves_.unload(*activation, reply.extension.revision);
    activation->offer.state_.reset();
    reads_.add(*activation);
  }
}

}  // namespace bulwark::consensus::keys
