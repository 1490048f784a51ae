// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/key_lock.hpp"

namespace bulwark::consensus::keys {

namespace {

bool is_prepared_by(const attempt_id& attempt, const kept_key& stored) {
  const auto& prepared = stored.extension().prepared;
  return !prepared.empty() && prepared.front().attempt == attempt;
}

}  // namespace

bool key_lock::blocks(const kept_key& stored) const {
  return is_held() || !stored.extension().prepared.empty();
}

bool key_lock::is_held_by(const attempt_id& attempt) const {
  // A hold that has ended is never granted again, so the attempt has had the key without interruption.
  if (!hold_ || hold_->attempt.number != attempt.number || hold_->attempt.name != attempt.name) return false;
  // An attempt may lock its keys before it has a token. An `abort` without one ends only a hold.
  return hold_->attempt.token == 0 || attempt.token == 0 || hold_->attempt.token == attempt.token;
}

void key_lock::acquire(const attempt_id& attempt, instant deadline, const kept_key& stored) {
  hold_ = hold{attempt, {stored.state, stored.alarms, {}, stored.default_version}};
  if (const auto& collections = stored.extension().collections; !collections.empty())
    hold_->working_copy.extensions = {{.collections = collections}};
  deadline_ = deadline;
}

void key_lock::record_call(kept_key after) {
  if (after != hold_->working_copy) hold_->has_changed = true;
  hold_->working_copy = std::move(after);
  ++hold_->calls;
}

kept_key key_lock::after_commit(const kept_key& stored) const {
  const auto& changed = hold_->working_copy;
  kept_key after{changed.state, changed.alarms, stored.answers, changed.default_version, stored.extensions};
  if (changed.extensions.empty() && after.extensions.empty()) return after;
  after.change_extension([&added = changed.extension()](key_extension& extension) {
    extension.outbox.insert(extension.outbox.end(), added.outbox.begin(), added.outbox.end());
    extension.collections = added.collections;
    extension.writes = added.writes;
    extension.drop_claims();
  });
  return after;
}

bool key_lock::prepare(const attempt_id& attempt, std::uint32_t calls, kept_key& stored) {
  if (!is_held_by(attempt) || hold_->calls != calls) return false;
  if (hold_->has_changed) {
    const auto& changed = hold_->working_copy;
    stored.change_extension([&](key_extension& extension) {
      const auto& added = changed.extension();
      extension.prepared = {{attempt, changed.state, changed.alarms, changed.default_version, added.outbox,
                             added.collections, added.writes}};
      extension.drop_claims();  // The entries of the prepared state take their place.
    });
  }
  hold_.reset();
  return true;
}

void key_lock::commit(const attempt_id& attempt, kept_key& stored) {
  if (!is_prepared_by(attempt, stored)) return;
  stored.change_extension([&](key_extension& extension) {
    auto& change = extension.prepared.front();
    stored.state = std::move(change.state);
    stored.alarms = std::move(change.alarms);
    stored.default_version = change.default_version;
    extension.outbox.insert(extension.outbox.end(), change.outbox.begin(), change.outbox.end());
    extension.collections = std::move(change.collections);
    extension.writes = std::move(change.writes);
    extension.prepared.clear();
  });
}

void key_lock::abort(const attempt_id& attempt, kept_key& stored) {
  if (is_held_by(attempt)) release();
  if (!is_prepared_by(attempt, stored)) return;
  stored.change_extension([](key_extension& extension) { extension.prepared.clear(); });
  has_rolled_back_ = true;
}

void key_lock::release() {
  if (hold_ && hold_->has_changed) has_rolled_back_ = true;
  hold_.reset();
}

}  // namespace bulwark::consensus::keys
