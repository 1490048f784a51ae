// SPDX-License-Identifier: BSD-3-Clause
#include "pending_rows.hpp"

#include <utility>

#include "bulwark/actors/core/invariant.hpp"
#include "map_view.hpp"

namespace bulwark::consensus::rows {

pending_rows::pending_rows(std::shared_ptr<change_budget> budget)
    : budget_{std::move(budget)}, stored_{std::make_shared<map_view>()} {
  budget_->add_replica();
}

pending_rows::~pending_rows() {
  budget_->change_usage(counted_bytes_, 0);
  budget_->remove_replica();
}

void pending_rows::begin_slot(slot at) {
  const std::lock_guard guard{mutex_};
  BULWARK_INVARIANT(applying_ == slot::none && at > last_changed_);
  applying_ = at;
}

void pending_rows::add(std::string_view name, change_kind kind, std::string_view data) {
  const std::lock_guard guard{mutex_};
  BULWARK_INVARIANT(applying_ != slot::none);
  has_slot_changes_ = true;
  if (applying_ <= stored_.at || is_stopped_) return;
  const std::lock_guard set_guard{active_->mutex};
  const auto newest_reader = active_->readers.empty() ? 0 : *active_->readers.rbegin();
  active_->changes.add(name, kind, data, ++active_->last_sequence, newest_reader);
}

void pending_rows::end_slot() {
  const std::lock_guard guard{mutex_};
  const auto at = std::exchange(applying_, slot::none);
  if (!std::exchange(has_slot_changes_, false)) return;
  last_changed_ = at;
  if (std::exchange(is_commit_wanted_, false) || active_->changes.bytes() >= budget_->commit_bytes())
    freeze();
  update_usage();
}

void pending_rows::commit_soon() {
  const std::lock_guard guard{mutex_};
  if (applying_ == slot::none) return freeze();
  is_commit_wanted_ = true;
}

void pending_rows::stop_recording() {
  const std::lock_guard guard{mutex_};
  if (std::exchange(is_stopped_, true)) return;
  active_ = std::make_shared<shared_changes>();
  update_usage();
}

void pending_rows::lose(std::string cause) {
  stop_recording();
  const std::lock_guard guard{mutex_};
  loss_ = std::move(cause);
}

std::string pending_rows::loss() const {
  const std::lock_guard guard{mutex_};
  return loss_;
}

bool pending_rows::has_gap() const {
  const std::lock_guard guard{mutex_};
  return is_stopped_ && last_changed_ != slot::none;
}

void pending_rows::freeze() {
  if (active_->changes.bytes() > 0)
    frozen_.push_back({std::exchange(active_, std::make_shared<shared_changes>()), last_changed_});
}

void pending_rows::update_usage() {
  auto total = active_->changes.bytes();
  for (const auto& frozen : frozen_) total += frozen.set->changes.bytes();
  budget_->change_usage(std::exchange(counted_bytes_, total), total);
}

slot pending_rows::last_changed() const {
  const std::lock_guard guard{mutex_};
  return last_changed_;
}

bool pending_rows::restore(slot last_changed) {
  const std::lock_guard guard{mutex_};
  if (loss_.empty() && stored_.at < last_changed) return false;
  BULWARK_INVARIANT(counted_bytes_ == 0 || !loss_.empty());
  last_changed_ = last_changed;
  is_stopped_ = !loss_.empty();
  return true;
}

void pending_rows::begin_snapshot() {
  const std::lock_guard guard{mutex_};
  BULWARK_INVARIANT(applying_ == slot::none);
  freeze();
  snapshot_needs_ = last_changed_;
}

bool pending_rows::is_snapshot_stored() const {
  const std::lock_guard guard{mutex_};
  return stored_.at >= snapshot_needs_;
}

void pending_rows::on_logged(slot chosen) {
  const std::lock_guard guard{mutex_};
  logged_ = std::max(logged_, chosen);
}

slot pending_rows::logged() const {
  const std::lock_guard guard{mutex_};
  return logged_;
}

bool pending_rows::is_backlogged() const {
  const std::lock_guard guard{mutex_};
  // Changes that wait for the log must not stop that log.
  return can_commit() && budget_->is_exceeded_by(counted_bytes_);
}

std::shared_ptr<const row_view> pending_rows::view() const {
  const std::lock_guard guard{mutex_};
  if (last_changed_ < stored_.at || is_stopped_) return nullptr;
  std::vector sets{active_};
  for (auto older = frozen_.rbegin(); older != frozen_.rend(); ++older) sets.push_back(older->set);
  return make_merged_view(sets, stored_.rows);
}

std::optional<frozen_changes> pending_rows::next_to_commit() const {
  const std::lock_guard guard{mutex_};
  if (!can_commit()) return std::nullopt;
  return frozen_.front();
}

stored_view pending_rows::stored() const {
  const std::lock_guard guard{mutex_};
  return stored_;
}

void pending_rows::on_replaced() {
  const std::lock_guard guard{mutex_};
  loss_.clear();
}

void pending_rows::set_stored(stored_view next) {
  std::vector<frozen_changes> released;  // Freeing them takes too long for the lock.
  const std::lock_guard guard{mutex_};
  std::swap(stored_, next);
  if (applying_ == slot::none && last_changed_ <= stored_.at) freeze();
  for (; !frozen_.empty() && frozen_.front().last <= stored_.at; frozen_.pop_front())
    released.push_back(std::move(frozen_.front()));
  update_usage();
}

}  // namespace bulwark::consensus::rows
