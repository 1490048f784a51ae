// SPDX-License-Identifier: BSD-3-Clause
#include "log_shipper.hpp"

#include <algorithm>

#include "backup/logged_slots.hpp"
#include "bulwark/actors/ask.hpp"
#include "log/random_not_zero.hpp"

namespace bulwark::backups {

namespace {

constexpr std::size_t log_piece_bytes = 3u << 20;
/// An idle replica notes in its log what is chosen only after a second.
constexpr duration log_poll_period = std::chrono::milliseconds{50}, log_wait_max = std::chrono::seconds{5};

/// Removes the first slot, and returns whether it has the mark.
bool take_slot_with(std::string_view& slots, const std::string& mark) {
  const auto commands = consensus::take_logged_slot(slots);
  if (!commands) throw source_error{"a node has sent an incomplete piece of its log"};
  return std::ranges::contains(*commands, mark);
}

}  // namespace

log_shipper::log_shipper(std::uint32_t group, const group_position& position, std::string mark)
    : group_{group}, shipped_{position.slot}, runs_{position.runs}, expected_mark_{std::move(mark)} {
  runs_.push_back({shipped_ + 1, consensus::random_not_zero()});
}

const std::vector<log_run>& log_shipper::runs_after(std::uint64_t slot) {
  while (runs_.size() > 1 && runs_[1].first <= slot + 1) runs_.erase(runs_.begin());
  return runs_;
}

std::optional<std::string> log_shipper::read_from(std::uint64_t first, const blocking_source& source) const {
  for (const auto deadline = source.now() + log_wait_max; source.now() < deadline;) {
    auto piece = source.await([group = group_, first](const consensus::archive_source& cluster) {
      return cluster.read_log(group, first);
    });
    if (piece.is_gone) return std::nullopt;
    if (!piece.slots.empty()) return std::move(piece.slots);
    source.run([](const consensus::archive_source&) { return wait_for(log_poll_period); });
  }
  throw source_error{"the log of " + log_folder(group_) + " does not reach slot " + std::to_string(first) +
                     "; if the cluster was copied or rolled back, or a copy of it has written to this "
                     "archive, it needs a new one"};
}

bool log_shipper::confirm_history(const blocking_source& source) {
  const auto slots = read_from(shipped_, source);
  if (!slots) return false;
  if (std::string_view rest = *slots; !take_slot_with(rest, expected_mark_))
    throw archive_error{
        "the cluster's log differs from the archive's, so the cluster was copied or rolled back, or a copy "
        "of it has written here; choose another directory or prefix"};
  expected_mark_.clear();
  return true;
}

bool log_shipper::ship_through(const std::string& mark, const blocking_source& source, sealed_store& store,
                               const std::string& owner) {
  if (!expected_mark_.empty() && !confirm_history(source)) return false;
  std::string piece;
  auto last = shipped_;
  for (bool has_mark = false; !has_mark;) {
    const auto slots = read_from(last + 1, source);
    if (!slots) return false;
    std::string_view rest = *slots;
    for (; !has_mark && !rest.empty(); ++last) has_mark = take_slot_with(rest, mark);
    piece.append(*slots, 0, slots->size() - rest.size());
    if (!has_mark && piece.size() < log_piece_bytes) continue;
    stored_bytes_ += store.put(log_piece_name(group_, shipped_ + 1, last, runs_.back().id), piece, owner);
    log_bytes_ += std::exchange(piece, {}).size();
    shipped_ = last;
  }
  return true;
}

}  // namespace bulwark::backups
