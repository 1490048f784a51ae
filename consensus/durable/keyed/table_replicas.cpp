// SPDX-License-Identifier: BSD-3-Clause
#include "table_replicas.hpp"

#include <mutex>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "hosted_table.hpp"
#include "replica/disk_machine.hpp"

namespace bulwark::consensus::keys {

struct shared_table {
  std::timed_mutex mutex;
  const hosted_table* table = nullptr;  ///< This is null unless the table is whole and follows its log.
  /// These two are set before the first command, unless the node has no storage for rows.
  std::shared_ptr<const rows::row_port> port;
  std::shared_ptr<rows::storage_status> status;
  std::atomic<bool> is_on_disk{};
};

namespace {

/// The root and each partition have a table of the same name.
struct shared_tables {
  std::mutex mutex;
  std::multimap<std::string, std::weak_ptr<shared_table>> by_name;
};

/// Saving only reads the table, and so needs no lock.
class shared_machine final : public rows::typed_table_machine<hosted_table> {
 public:
  shared_machine(std::string name, std::unique_ptr<state_machine> machine)
      : typed_table_machine{std::move(machine)} {
    auto& all = process_local<shared_tables>();
    const std::lock_guard guard{all.mutex};
    std::erase_if(all.by_name, [](const auto& entry) { return entry.second.expired(); });
    all.by_name.emplace(std::move(name), shared_);
  }
  ~shared_machine() override { hide(); }

  void attach(rows::row_access& rows, std::shared_ptr<rows::storage_status> status) override {
    shared_->port = rows.port();
    shared_->status = status;
    table_machine::attach(rows, std::move(status));
  }

  void drop_rows() override {
    hide();
    table_machine::drop_rows();
  }

  [[nodiscard]] const hosted_table& table() const { return table_; }
  void edit(const std::function<void(hosted_table&)>& change) {
    const std::lock_guard guard{shared_->mutex};
    change(table_);
  }
  void set_foreign_shards(migration::shard_mask shards) { foreign_shards_ = shards; }

  bytes apply(const bytes& command) override {
    const std::lock_guard guard{shared_->mutex};
    shared_->table = nullptr;  // The command may throw half-way.
    table_.foreign_shards = foreign_shards_;
    auto reply = table_machine::apply(command);
    if (!understands()) return reply;
    static_cast<void>(table_.index());  // After a restore, this takes too long for a host.
    shared_->table = &table_;
    shared_->is_on_disk = table_.is_on_disk();
    return reply;
  }

  bool restore(std::string_view saved) override {
    hide();
    return table_machine::restore(saved);
  }
  std::unique_ptr<state_restorer> begin_restore() override {
    hide();
    return table_machine::begin_restore();
  }

 private:
  void hide() {
    const std::lock_guard guard{shared_->mutex};
    shared_->table = nullptr;
  }

  const std::shared_ptr<shared_table> shared_ = std::make_shared<shared_table>();
  migration::shard_mask foreign_shards_ = 0;
};

/// Returns nullopt if the read has to wait for the disk. So does one that fails, because only the disk's
/// actor can report that.
std::optional<found_rows> read_cached(const row_query<found_rows>& read, const rows::row_view& view) try {
  return read(rows::cached_view{view});
} catch (const rows::not_cached&) {
  return std::nullopt;
} catch (const std::runtime_error&) {
  return std::nullopt;
}

later<found_rows> read_disk(const caf::actor& disk, row_query<found_rows> read,
                            std::shared_ptr<const rows::row_view> view) {
  const auto found = std::make_shared<found_rows>();
  disk_read request{[found, read = std::move(read), view = std::move(view)] {
    *found = read(*view);
    return bytes{};
  }};
  return ask<disk_read_result>(disk, holder_lease, std::move(request)).then([found](const disk_read_result&) {
    return std::move(*found);
  });
}

/// Returns nullopt if this replica cannot answer.
std::optional<replica_reader::result> read_from(shared_table& shared, const read_rows& query,
                                                duration wait_max) {
  std::unique_lock guard{shared.mutex, std::try_to_lock};
  if (!guard && !guard.try_lock_for(wait_max)) return std::nullopt;
  const auto* const table = shared.table;
  if (!table || table->kept.revision == 0 || !table->kept.roll.holders.contains(query.host))
    return std::nullopt;
  if (!table->is_on_disk()) return table->key_table::answer(query);

  auto read = table->plan(query);
  auto view = shared.port->view();
  guard.unlock();
  const auto disk = shared.port->disk_actor();
  if (!view || !disk) return std::nullopt;
  auto found = read_cached(read, *view);
  (found ? shared.status->cached_reads : shared.status->disk_reads) +=
      query.keys.size() + query.requests.size();
  if (found) return *std::move(found);
  return read_disk(disk, std::move(read), std::move(view));
}

}  // namespace

std::unique_ptr<state_machine> share_with_hosts(std::string name, std::unique_ptr<state_machine> machine) {
  return std::make_unique<shared_machine>(std::move(name), std::move(machine));
}

const hosted_table* shared_table_in(const state_machine& machine) {
  const auto* const shared = dynamic_cast<const shared_machine*>(&machine);
  return shared ? &shared->table() : nullptr;
}

void edit_shared_table(state_machine& machine, const std::function<void(hosted_table&)>& edit) {
  if (auto* const shared = dynamic_cast<shared_machine*>(&machine)) shared->edit(edit);
}

void set_foreign_shards(state_machine& machine, migration::shard_mask shards) {
  if (auto* const shared = dynamic_cast<shared_machine*>(&machine)) shared->set_foreign_shards(shards);
}

replica_reader::result replica_reader::read(const read_rows& query) {
  constexpr duration wait_max = std::chrono::milliseconds{2};
  if (last_used_)
    if (auto found = read_from(*last_used_, query, wait_max)) return *std::move(found);
  auto& all = process_local<shared_tables>();
  const std::lock_guard guard{all.mutex};
  for (auto [next, end] = all.by_name.equal_range(name_); next != end; ++next) {
    last_used_ = next->second.lock();
    if (!last_used_) continue;
    if (auto found = read_from(*last_used_, query, {})) return *std::move(found);
  }
  last_used_.reset();
  return found_rows{};
}

bool replica_reader::is_disk_short(instant now) const {
  return storage_ && (storage_->is_disk_short || (port_ && now < port_->peer_short_until.load()));
}

void replica_reader::update_storage() {
  if (last_used_) port_ = last_used_->port;
  if (storage_) return;
  if (last_used_) {
    if (last_used_->is_on_disk) storage_ = last_used_->status;
    return;
  }
  // A host that has not read yet goes by any replica of its service.
  auto& all = process_local<shared_tables>();
  const std::lock_guard guard{all.mutex};
  for (auto [next, end] = all.by_name.equal_range(name_); next != end; ++next)
    if (const auto shared = next->second.lock(); shared && shared->is_on_disk) storage_ = shared->status;
}

}  // namespace bulwark::consensus::keys
