// SPDX-License-Identifier: BSD-3-Clause
#include "key_claims.hpp"

#include <algorithm>

#include "bulwark/actors/core/stable_hash.hpp"
#include "key_activation.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr duration claim_retry_max = std::chrono::milliseconds{100};

void erase_listed(std::vector<std::string>& entries, const std::vector<std::string>& listed) {
  std::erase_if(entries, [&](const std::string& entry) { return std::ranges::contains(listed, entry); });
}

std::uint64_t claiming_attempt_of(const key_activation& activation) {
  if (!activation.lock.is_held()) return 0;
  const auto& [name, token, number] = activation.lock.holder();
  return stable_hash_of(name + '/' + std::to_string(token) + '/' + std::to_string(number)) | 1;
}

/// The error names neither the value nor its owner, because it may reach another user.
host_error taken_error(const index_definition& index) {
  return {host_error::code::conflict, index.fields.size() == 1
                                          ? "this " + field_list(index) + " is already taken"
                                          : "this combination of " + field_list(index) + " is already taken"};
}

}  // namespace

std::vector<std::string> key_claims::new_entries(const record_indexer& indexer,
                                                 const key_activation& activation,
                                                 std::vector<std::string> entries) {
  if (entries.empty()) return entries;
  const auto stored = indexer.list(activation.stored().state);
  erase_listed(entries, stored.entries);
  // A key from before the index that exceeds its limits keeps it incomplete, and must be able to mend that.
  for (const auto& problem : stored.problems)
    std::erase_if(entries, [&](const std::string& entry) { return index_of_entry(entry) == problem.index; });
  if (activation.claim.state_) erase_listed(entries, activation.claim.state_->granted);
  return entries;
}

/// The end of a transaction removes the claims from the record.
void key_claims::forget_lost_grants(key_activation& activation) {
  if (!activation.claim.state_) return;
  std::erase_if(activation.claim.state_->granted, [&](const std::string& entry) {
    return !std::ranges::contains(activation.stored().extension().claims, entry);
  });
}

/// A value must not be stored unchecked only because the table has not heard of the program's index yet.
check_result key_claims::check_own_indexes(key_activation& activation, const packed& state) {
  const auto is_unknown = [this](const index_definition& index) {
    return index.is_unique && !context_.indexer.find(index.id);
  };
  if (std::ranges::none_of(context_.settings.indexes, is_unknown)) return {};
  const record_indexer own{context_.settings.indexes};
  if (new_entries(own, activation, own.unique_entries(state)).empty()) return {};
  if (!context_.table.is_version_9) return {.error = context_.unsupported_data_error()};
  wakeups_.wake_by(activation, context_.now() + claim_retry_max);
  return {.is_waiting = true};
}

check_result key_claims::check(key_activation& activation, const packed& state,
                               std::vector<std::string> unique_entries) {
  forget_lost_grants(activation);
  if (auto own = check_own_indexes(activation, state); own.is_waiting || own.error) return own;
  auto wanted = new_entries(context_.indexer, activation, std::move(unique_entries));
  if (wanted.empty()) return {};
  if (!activation.claim.state_) activation.claim.state_ = std::make_unique<claim_slot::state>();
  auto& claim = *activation.claim.state_;
  if (claim.wanted != wanted) {
    const bool are_complete = std::ranges::all_of(wanted, [this](const std::string& entry) {
      return complete_indexes_.contains(index_of_entry(entry));
    });
    claim = {std::move(claim.granted), std::move(wanted), !are_complete};
  }
  if (claim.taken_in) return {.error = taken_error(*context_.indexer.find(*claim.taken_in))};
  if (claim.question != 0) return {.is_waiting = true};

  auto claims = claim.granted;
  if (!claim.yields) claims.insert(claims.end(), claim.wanted.begin(), claim.wanted.end());
  store_claims(activation, std::move(claims));
  if (activation.record.is_saved()) {
    const duration delay = std::chrono::milliseconds{(1 << std::min(claim.retries, 8U)) - 1};
    context_.effects.find_owners(activation.key(), claim.question = ++last_question_, claim.wanted,
                                 std::min(delay, claim_retry_max));
  }
  return {.is_waiting = true};
}

void key_claims::on_owners_found(key_activation& activation, std::uint64_t question,
                                 const std::optional<key_data::found_entries>& found) {
  if (!activation.claim.state_ || activation.claim.state_->question != question) return;
  auto& claim = *activation.claim.state_;
  claim.question = 0;
  ++claim.retries;
  if (!found) return;
  bool has_rival = false;
  const bool is_complete = found->unbuilt == 0, was_claimed = !std::exchange(claim.yields, !is_complete);
  if (!is_complete) complete_indexes_.clear();
  for (const auto& entry : claim.wanted)
    if (is_complete) complete_indexes_.insert(index_of_entry(entry));
  for (const auto& other : found->entries) {
    if (other.key == activation.key()) continue;
    has_rival = true;
    if (other.key < activation.key()) claim.yields = true;
    // A transaction would wait for its own claim in vain.
    const bool is_own_attempt =
        other.claiming_attempt != 0 && other.claiming_attempt == claiming_attempt_of(activation);
    if (other.state == entry_state::current || is_own_attempt) claim.taken_in = index_of_entry(other.row);
  }
  if (has_rival || !was_claimed || !is_complete) return;
  std::ranges::move(std::exchange(claim.wanted, {}), std::back_inserter(claim.granted));
}

void key_claims::withdraw(key_activation& activation) {
  auto& claim = activation.claim.state_;
  if (!claim || !activation.lock.is_held()) {
    claim.reset();
    return store_claims(activation, {});
  }
  forget_lost_grants(activation);
  *claim = {std::move(claim->granted)};
  store_claims(activation, claim->granted);
}

void key_claims::store_claims(key_activation& activation, std::vector<std::string> claims) {
  if (claims == activation.stored().extension().claims) return;
  auto stored = activation.stored();
  stored.change_extension([&](key_extension& extension) {
    extension.claiming_attempt = claims.empty() ? 0 : claiming_attempt_of(activation);
    extension.claims = std::move(claims);
  });
  saves_.change(activation, std::move(stored));
}

}  // namespace bulwark::consensus::keys
