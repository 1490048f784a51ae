// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/shared_log_store.hpp"

#include <exception>
#include <utility>

#include "bytes_to_write.hpp"

namespace bulwark::consensus {
namespace {

/// Who belongs to a group stands at the front of its snapshots, and takes less than this.
constexpr std::size_t group_bytes_max = 16u << 10;
static_assert(group_nodes_max * (address_bytes_max + 16) + 64 < group_bytes_max);

}  // namespace

shared_log_store::shared_log_store(std::unique_ptr<log_store> store, std::function<instant()> now)
    : store_{std::move(store)}, directory_{store_->directory()}, now_{std::move(now)} {}

bool shared_log_store::append_quickly(std::span<const group_record> records, std::uint64_t incarnation) {
  if (records.size() > quick_records_max) return false;
  const std::unique_lock lock{mutex_, std::try_to_lock};
  if (!lock || !store_ || !is_writer(records.front().group, incarnation) || !pace_.is_calm(now_()))
    return false;
  try {
    append_and_time(records);
    return true;
  } catch (const std::exception&) {
    // Nothing was written, or the store is latched and will say so again to its owner.
    return false;
  }
}

void shared_log_store::close() {
  const std::lock_guard lock{mutex_};
  store_.reset();
}

void shared_log_store::set_writer(group_id group, std::uint64_t incarnation) {
  const std::lock_guard lock{mutex_};
  writers_[group] = incarnation;
}

bool shared_log_store::is_writer(group_id group, std::uint64_t incarnation) const {
  const auto known = writers_.find(group);
  return incarnation == (known == writers_.end() ? 0 : known->second);
}

void shared_log_store::append(std::span<const group_record> records) {
  const std::lock_guard lock{mutex_};
  append_and_time(records);
}

void shared_log_store::append_and_time(std::span<const group_record> records) {
  const auto begin = now_();
  store_->append(records);
  pace_.add(begin, now_(), bytes_to_write(records));
}

recovered_state shared_log_store::recover(group_id group) {
  const std::lock_guard lock{mutex_};
  auto found = store_->recover(group);
  if (found.snapshot == slot::none) return found;
  const auto front = store_->read_snapshot(group, found.snapshot, 0, group_bytes_max);
  if (auto parts = from_snapshot(front.data)) found.group = std::move(parts->first);
  return found;
}

std::vector<chosen_entry> shared_log_store::read(group_id group, slot first, slot last,
                                                 std::size_t bytes_max) {
  const std::lock_guard lock{mutex_};
  return store_->read(group, first, last, bytes_max);
}

std::unique_ptr<snapshot_writer> shared_log_store::begin_snapshot(group_id group, slot at) {
  const std::lock_guard lock{mutex_};
  return store_->begin_snapshot(group, at);
}

void shared_log_store::finish_snapshot(group_id group, snapshot_writer& written, bool installed) {
  const std::lock_guard lock{mutex_};
  store_->finish_snapshot(group, written, installed);
}

snapshot_part shared_log_store::read_snapshot(group_id group, slot at, std::uint64_t offset,
                                              std::size_t bytes_max) {
  const std::lock_guard lock{mutex_};
  return store_->read_snapshot(group, at, offset, bytes_max);
}

std::string shared_log_store::directory() const { return directory_; }

void shared_log_store::erase(group_id group) {
  const std::lock_guard lock{mutex_};
  writers_.erase(group);
  store_->erase(group);
}

void shared_log_store::retain(group_id group, std::uint64_t bytes_max) {
  const std::lock_guard lock{mutex_};
  store_->retain(group, bytes_max);
}

void shared_log_store::hold_for_archive(group_id group, archive_hold hold) {
  const std::lock_guard lock{mutex_};
  store_->hold_for_archive(group, hold);
}

void shared_log_store::begin_purge() {
  const std::lock_guard lock{mutex_};
  store_->begin_purge();
}

bool shared_log_store::continue_purge() {
  const std::lock_guard lock{mutex_};
  return store_->continue_purge();
}

slot shared_log_store::kept(group_id group) {
  const std::lock_guard lock{mutex_};
  return store_->kept(group);
}

}  // namespace bulwark::consensus
