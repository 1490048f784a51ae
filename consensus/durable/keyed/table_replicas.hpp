// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <mutex>

#include "bulwark/actors/later.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "core/table/cached_rows.hpp"
#include "storage/storage_status.hpp"

namespace bulwark::consensus::rows {
class row_port;
}  // namespace bulwark::consensus::rows

namespace bulwark::consensus::keys {

struct hosted_table;
struct shared_table;

/// Lets the key hosts of this process read a replica's table. `machine` must have a hosted_table.
[[nodiscard]] std::unique_ptr<state_machine> share_with_hosts(std::string name,
                                                              std::unique_ptr<state_machine> machine);

/// Returns the table in a result of share_with_hosts(), or null for any other machine.
[[nodiscard]] const hosted_table* shared_table_in(const state_machine& machine);
/// These two change such a table, and ignore other machines. @pre The replica is applying a command, or is
/// being restored.
void edit_shared_table(state_machine& machine, const std::function<void(hosted_table&)>& edit);
void set_foreign_shards(state_machine& machine, migration::shard_mask shards);

/// Reads rows for one host from this process's replica of its table.
class replica_reader {
 public:
  explicit replica_reader(std::string table) : name_{std::move(table)} {}

  /// Reads what needs no disk, in the caller's thread. The reply is empty if no replica knows the host, or if
  /// it is busy for long.
  [[nodiscard]] cached_rows read_cached(const read_rows& query);
  /// Does the same for cold rows, in another thread.
  [[nodiscard]] later<found_rows> read_cold(const read_rows& query);
  /// Notices whether the table has moved to disk.
  void update_storage();
  /// Returns null unless the table is on disk.
  [[nodiscard]] const rows::storage_status* storage() const { return storage_.get(); }
  /// Returns whether the table is on a disk that is almost full, on this node or on another.
  [[nodiscard]] bool is_disk_short(instant now) const;

 private:
  /// Makes `last_used_` the table that knows this host, and locks it. The result owns no lock if that fails.
  [[nodiscard]] std::unique_lock<std::timed_mutex> lock_table_of(std::uint64_t host);

  const std::string name_;
  std::shared_ptr<shared_table> last_used_;
  std::shared_ptr<const rows::storage_status> storage_;
  std::shared_ptr<const rows::row_port> port_;
};

}  // namespace bulwark::consensus::keys
