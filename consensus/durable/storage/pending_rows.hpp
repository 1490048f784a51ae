// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <deque>

#include "bulwark/consensus/core/ids.hpp"
#include "change_budget.hpp"
#include "merged_view.hpp"
#include "row_engine.hpp"

namespace bulwark::consensus::rows {

/// Shows what a database has durably.
struct stored_view {
  std::shared_ptr<const row_view> rows;
  slot at{};  ///< It has the changes of all slots up to this one, and no others.
  std::shared_ptr<const row_database> database{};  ///< It is null while there is none.
};

/// Has the changes of whole slots, and no longer changes.
struct frozen_changes {
  std::shared_ptr<shared_changes> set;
  slot last{};
};

/// Owns the changes of one replica from their command to their commit. It never waits for the disk.
///
/// Invariants: (1) The stored rows and the sets have each slot's changes exactly once. After a restart or a
///                 transfer, the stored rows may be ahead of the replica, whose changes are then skipped.
///             (2) A view shows exactly the commands that have been applied.
///             (3) Changes are committed only once the replica's own log can replay up to their slot.
/// Threads:    It is thread-safe. One thread applies at a time, and one commits.
class pending_rows final : public row_sink {
 public:
  explicit pending_rows(std::shared_ptr<change_budget> budget);
  ~pending_rows() override;

  // -- applying

  /// All changes come between these two calls.
  void begin_slot(slot at);
  void end_slot();
  void put(std::string_view name, std::string_view value) override { add(name, change_kind::put, value); }
  void erase(std::string_view name) override { add(name, change_kind::erase, {}); }
  void patch(std::string_view name, std::string_view difference) override {
    add(name, change_kind::patch, difference);
  }

  /// Freezes the changes, however few they are. Within a slot, that happens at its end.
  void commit_soon();
  /// A command has been skipped, so no later slot is complete. Their changes are dropped until restore(), and
  /// so are those that are not frozen yet. The log still has them.
  void stop_recording();
  /// The stored rows are damaged or missing. This works like stop_recording(), but lasts until on_replaced()
  /// and then restore() have been called.
  void lose(std::string cause);
  /// Returns that cause, or an empty string if the stored rows are usable.
  [[nodiscard]] std::string loss() const;
  /// Returns whether rows lack changes for one of these reasons.
  [[nodiscard]] bool has_gap() const;

  /// Returns the last applied slot that has changed a row. It is the same on all replicas.
  [[nodiscard]] slot last_changed() const;
  /// Continues after a snapshot with this last_changed(). Returns false if the stored rows are too old for
  /// it, and not known to be lost.
  [[nodiscard]] bool restore(slot last_changed);
  /// Freezes all changes, and makes is_snapshot_stored() false until they are committed.
  void begin_snapshot();
  [[nodiscard]] bool is_snapshot_stored() const;
  /// The log durably has all chosen values up to this slot.
  void on_logged(slot chosen);
  [[nodiscard]] slot logged() const;
  /// Returns whether the replica must take no more entries until the disk has caught up.
  [[nodiscard]] bool is_backlogged() const;

  /// Returns null while the stored rows are ahead of the replica, and after stop_recording().
  [[nodiscard]] std::shared_ptr<const row_view> view() const;

  // -- committing

  [[nodiscard]] std::optional<frozen_changes> next_to_commit() const;
  [[nodiscard]] stored_view stored() const;
  /// Drops the changes that these rows have. @pre Their slot is not in the middle of a set.
  void set_stored(stored_view next);
  /// The stored rows have come from a peer.
  void on_replaced();

 private:
  void add(std::string_view name, change_kind kind, std::string_view data);
  // These need the lock.
  [[nodiscard]] bool can_commit() const { return !frozen_.empty() && frozen_.front().last <= logged_; }
  void freeze();
  void update_usage();

  const std::shared_ptr<change_budget> budget_;
  mutable std::mutex mutex_;
  stored_view stored_;
  std::string loss_;
  std::deque<frozen_changes> frozen_;  ///< The oldest comes first.
  std::shared_ptr<shared_changes> active_ = std::make_shared<shared_changes>();
  std::size_t counted_bytes_ = 0;
  slot applying_{}, last_changed_{}, snapshot_needs_{}, logged_{};
  bool has_slot_changes_ = false, is_stopped_ = false, is_commit_wanted_ = false;
};

}  // namespace bulwark::consensus::rows
