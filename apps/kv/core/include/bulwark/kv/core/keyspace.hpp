// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bulwark/kv/core/hash_index.hpp"
#include "bulwark/kv/core/record.hpp"
#include "bulwark/kv/core/sorted_chunks.hpp"

namespace bulwark::kv {

class keyspace_walk;
struct undo_log;

/// The keys and their values, with the revision at which each was last changed and the time at which it ends.
/// It knows no time itself: a key that has ended is here until somebody erases it.
///
/// Owner:      one machine; not thread-safe
/// Invariants: (1) revision() grows by one with each change
///             (2) all that it tells depends on the content alone, so that equal replicas agree on when
///             memory is used up, and on what a scan finds
class keyspace {
 public:
  /// A copy of a record, without its key.
  struct entry {
    std::string value;
    std::uint64_t revision = 0;  ///< of the last change of this key
    std::int64_t deadline = 0;
    value_kind kind = value_kind::string;
    std::shared_ptr<const collection> elements{};  ///< It replaces `value` for the other kinds.
  };

  /// Counted for each key besides its bytes: roughly what its record and its places in the indexes cost.
  static constexpr std::size_t overhead_bytes = 112;

  /// Cursors of scans lie below it, so that clients may keep them in floating point.
  static constexpr std::uint64_t cursor_end = std::uint64_t{1} << 48;

  keyspace() = default;
  keyspace(keyspace&& other) noexcept { std::swap(it_, other.it_); }
  keyspace& operator=(keyspace&& other) noexcept;
  ~keyspace();

  /// nullptr if there is no such key. Valid until the next change.
  [[nodiscard]] const record* look(std::string_view key) const;
  /// As look(), for the price of a copy.
  [[nodiscard]] const entry* find(std::string_view key) const;

  /// Brings these keys and their values into the processor's cache, all at once: who uses one after the other
  /// waits for memory several times for each.
  void prefetch(std::span<const std::string_view> keys) const;

  /// `value` must not be a part of the old one.
  void put(std::string_view key, std::string_view value, std::int64_t deadline = 0);

  /// These two create the key if needed, keep its deadline, and return the new length. A gap gets zeros.
  std::size_t append(std::string_view key, std::string_view tail);
  std::size_t overwrite(std::string_view key, std::size_t at, std::string_view bytes);

  /// @pre there is such a key
  void set_deadline(std::string_view key, std::int64_t deadline);

  /// Whether there was such a key.
  bool erase(std::string_view key);
  void clear();

  /// Replaces the value of the key. @pre The collection is not empty, and is not the old value.
  void put_collection(std::string_view key, value_kind kind, const collection& elements,
                      std::int64_t deadline = 0);
  /// Calls `change`, which returns whether it has changed anything. Creates the key if needed, and erases it
  /// if it becomes empty. @pre The key is missing or has that kind.
  void edit(std::string_view key, value_kind kind, const std::function<bool(collection&)>& change);
  /// Walks stay with the keys that they started on.
  void swap(keyspace& other) noexcept;
  /// Records in `log` how each key was before its first change, until this is called with null. Like a walk,
  /// the log stays with its keys in swap().
  void record_changes(undo_log* log) { it_.undo = log; }
  [[nodiscard]] const undo_log* recorded_changes() const { return it_.undo; }
  /// Restores the keys and their revisions from that log, and stops recording. @pre recorded_changes()
  void undo_changes();
  /// Lets several keyspaces share one sequence of revisions.
  void raise_revision(std::uint64_t revision) { it_.revision = std::max(it_.revision, revision); }

  /// Large collections are not freed when they are erased. Each call frees a piece of them.
  void free_some_garbage();
  [[nodiscard]] bool has_garbage() const { return !it_.garbage.empty(); }
  /// Returns the keys of the streams that were erased or replaced since the last call.
  [[nodiscard]] std::vector<std::string> take_dropped_streams() {
    return std::exchange(it_.dropped_streams, {});
  }

  /// Calls `what` in the order of the keys, from the first that is not before `from`, until it returns false.
  void each_from(std::string_view from, const std::function<bool(const record&)>& what) const;
  /// Appends the next `count` records in an order that is the same at every replica and at any time, more
  /// only if they share a cursor. Returns the cursor of the next one; 0 if there is none.
  std::uint64_t scan(std::uint64_t cursor, std::size_t count, std::vector<const record*>& found) const;

  /// Of those with a deadline, the first whose deadline is not before that; nullptr if there is none.
  [[nodiscard]] const record* next_to_end(std::int64_t from = 0) const;
  [[nodiscard]] const record* last_to_end() const { return it_.by_deadline.last(); }
  [[nodiscard]] std::size_t ending() const { return it_.by_deadline.size(); }
  [[nodiscard]] std::size_t ended(std::int64_t now) const;

  /// From now on it is saved with deadlines and kinds, which 0.1.0 cannot read.
  void extend() { it_.is_extended = true; }
  [[nodiscard]] bool is_extended() const { return it_.is_extended; }

  /// Appends keys, values and revisions to `out`; equal keyspaces append equal bytes.
  void save(std::string& out) const;
  /// How many bytes save() appends.
  [[nodiscard]] std::uint64_t saved_bytes() const;
  /// What save() would append now, piece by piece while this changes. Costs each later change of a key that
  /// the walk has not passed a copy of its value as it is now, once.
  [[nodiscard]] std::shared_ptr<keyspace_walk> begin_walk() const;

  /// Becomes what was saved by one that is extended if this one is. False, and no change, if these bytes are
  /// not what save() writes.
  [[nodiscard]] bool restore(std::string_view saved);
  /// Becomes empty at this revision, for one restore_entry() after the other. Ends all walks.
  void begin_restore(std::uint64_t revision);
  /// False, and no change, unless the key comes behind all that there are.
  [[nodiscard]] bool restore_entry(std::string_view key, const entry& saved);
  [[nodiscard]] bool restore_entry(std::string_view key, std::string_view value, std::uint64_t revision);

  [[nodiscard]] std::size_t size() const { return it_.by_key.size(); }
  [[nodiscard]] std::uint64_t bytes() const { return it_.bytes; }
  [[nodiscard]] std::uint64_t revision() const { return it_.revision; }

  /// Equal for equal content and history, whatever the order in memory and the platform. Takes time linear in
  /// bytes().
  [[nodiscard]] std::uint64_t hash() const;

 private:
  friend class keyspace_walk;

  struct key_order {
    bool operator()(const record& a, const record& b) const { return a.key() < b.key(); }
  };
  struct deadline_order {
    bool operator()(const record& a, const record& b) const {
      return std::pair{a.deadline(), a.key()} < std::pair{b.deadline(), b.key()};
    }
  };
  struct content {
    sorted_chunks<record, key_order> by_key;  ///< owns them; the order in which they are saved
    sorted_chunks<record, deadline_order> by_deadline;
    hash_index<record*> by_hash;
    mutable std::vector<std::weak_ptr<keyspace_walk>> walks;
    mutable std::map<const record*, entry> copies;  ///< that find() has given
    std::vector<std::shared_ptr<collection>> garbage;
    std::vector<std::string> dropped_streams;
    undo_log* undo = nullptr;
    std::uint64_t bytes = 0;
    std::uint64_t revision = 0;
    bool is_extended = false;
  };

  [[nodiscard]] record* seek(std::string_view key, std::uint64_t hash) const;
  record& add(std::string_view key, std::uint64_t hash);
  record& touch(std::string_view key);
  void write(record& one, std::size_t at, std::string_view bytes, bool keeps_rest);
  void move_deadline(record& one, std::int64_t deadline);
  void hold(record& item, value_kind kind, const collection& elements);
  /// Leaves an empty string.
  void drop_value(record& item);
  void discard_elements(const record& item);
  /// Tells all walks and the undo log how the key is, before it changes; null if it is not there.
  void about_to_change(std::string_view key, const record* old);

  content it_;
};

}  // namespace bulwark::kv
