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

std::unique_lock<std::timed_mutex> lock_if_known(shared_table& shared, std::uint64_t host,
                                                 duration wait_max) {
  std::unique_lock guard{shared.mutex, std::try_to_lock};
  if (!guard && !guard.try_lock_for(wait_max)) return {};
  const auto* const table = shared.table;
  if (!table || table->kept.revision == 0 || !table->kept.roll.holders.contains(host)) return {};
  return guard;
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

std::unique_lock<std::timed_mutex> replica_reader::lock_table_of(std::uint64_t host) {
  constexpr duration wait_max = std::chrono::milliseconds{2};
  if (last_used_)
    if (auto guard = lock_if_known(*last_used_, host, wait_max)) return guard;
  auto& all = process_local<shared_tables>();
  const std::lock_guard all_guard{all.mutex};
  for (auto [next, end] = all.by_name.equal_range(name_); next != end; ++next) {
    last_used_ = next->second.lock();
    if (!last_used_) continue;
    if (auto guard = lock_if_known(*last_used_, host, {})) return guard;
  }
  last_used_.reset();
  return {};
}

cached_rows replica_reader::read_cached(const read_rows& query) {
  auto guard = lock_table_of(query.host);
  if (!guard) return {};
  const auto& table = *last_used_->table;
  if (!table.is_on_disk()) return {table.key_table::answer(query)};
  const auto read = table.plan_cached(query);
  const auto view = last_used_->port->view();
  guard.unlock();
  if (!view) return {};
  auto cached = read(*view);
  last_used_->status->cached_reads += cached.found.records.size() + cached.found.requests.size();
  last_used_->status->disk_reads += cached.cold_keys.size() + cached.cold_requests.size();
  return cached;
}

later<found_rows> replica_reader::read_cold(const read_rows& query) {
  auto guard = lock_table_of(query.host);
  if (!guard || !last_used_->table->is_on_disk()) return found_rows{};
  auto read = last_used_->table->plan(query);
  auto view = last_used_->port->view();
  guard.unlock();
  const auto disk = last_used_->port->disk_actor();
  if (!view || !disk) return found_rows{};
  return read_disk(disk, std::move(read), std::move(view));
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
