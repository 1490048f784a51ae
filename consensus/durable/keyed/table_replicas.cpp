// SPDX-License-Identifier: BSD-3-Clause
#include "table_replicas.hpp"

#include <mutex>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/core/wire.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "hosted_table.hpp"
#include "replica/disk_machine.hpp"
#include "storage/actors/row_machine.hpp"
#include "storage/keys/shrink_watch.hpp"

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
class shared_machine final : public state_machine {
 public:
  shared_machine(std::string name, std::unique_ptr<state_machine> machine) : machine_{std::move(machine)} {
    auto& all = process_local<shared_tables>();
    const std::lock_guard guard{all.mutex};
    std::erase_if(all.by_name, [](const auto& entry) { return entry.second.expired(); });
    all.by_name.emplace(std::move(name), shared_);
  }
  ~shared_machine() override { hide(); }

  void attach(rows::row_access& rows, std::shared_ptr<rows::storage_status> status) {
    rows_ = &rows;
    shared_->port = rows.port();
    shared_->status = std::move(status);
  }

  void drop_rows() {
    hide();
    table_.sink = &rows_->changes();
    table_.drop_rows();
    rows_->commit_soon();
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
    table_.sink = rows_ ? &rows_->changes() : nullptr;
    table_.foreign_shards = foreign_shards_;
    auto reply = machine_->apply(command);
    if (!machine_->understands()) {
      if (rows_) rows_->note_skipped_command();
      return reply;
    }
    static_cast<void>(table_.index());  // After a restore, this takes too long for a host.
    shared_->table = &table_;
    shared_->is_on_disk = table_.is_on_disk();
    if (table_.placement.phase == row_phase::memory) return reply;
    shared_->status->note_used();
    if (shrinking_.needs_commit(table_.placement.disk, shared_->status->is_disk_short)) rows_->commit_soon();
    return reply;
  }

  bytes query(const bytes& question) const override {
    auto reply = machine_->query(question);
    auto deferred = std::exchange(table_.deferred, nullptr);
    if (!deferred || defer(reply, std::move(deferred))) return reply;
    return static_cast<char>(machine_answer::unavailable) +
           bytes{"the node cannot read its disk yet, or has too many reads waiting"};
  }

  bool understands() const override { return machine_->understands(); }
  std::optional<bytes> save() const override { return machine_->save(); }
  std::unique_ptr<state_cursor> begin_save() override { return machine_->begin_save(); }
  bool restore(std::string_view saved) override {
    hide();
    return machine_->restore(saved);
  }
  std::unique_ptr<state_restorer> begin_restore() override {
    hide();
    return machine_->begin_restore();
  }

 private:
  void hide() {
    const std::lock_guard guard{shared_->mutex};
    shared_->table = nullptr;
  }

  /// The real reply begins as the empty one does, with its status and its layout.
  [[nodiscard]] bool defer(std::string_view empty_reply, deferred_reply append_reply) const {
    const auto [status, rest] = split_reply(empty_reply);
    if (status != machine_answer::formed_reply) return false;
    wire_reader in{rest};
    auto layout = in.take<std::string>();
    bytes header{empty_reply.substr(0, empty_reply.size() - in.left())};
    return rows_->defer([header = std::move(header), layout = std::move(layout),
                         append_reply = std::move(append_reply)](const rows::row_view& source) {
      auto reply = header;
      append_reply(source, &object_form::parse(layout)->root(), reply);
      return reply;
    });
  }

  const std::unique_ptr<state_machine> machine_;
  hosted_table& table_ = *table_in(*machine_);
  const std::shared_ptr<shared_table> shared_ = std::make_shared<shared_table>();
  rows::row_access* rows_ = nullptr;
  migration::shard_mask foreign_shards_ = 0;
  shrink_watch shrinking_;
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

state_hooks hooks_for_tables(rows::row_access& rows, std::shared_ptr<rows::storage_status> status) {
  const auto adopt = [](const std::string& name) {
    return name.starts_with(state_name({})) ? share_with_hosts(name, make_table_machine()) : nullptr;
  };
  const auto attach = [&rows, status = std::move(status)](state_machine& machine) {
    if (auto* const table = dynamic_cast<shared_machine*>(&machine)) table->attach(rows, status);
  };
  const auto drop = [](state_machine& machine) {
    if (auto* const table = dynamic_cast<shared_machine*>(&machine)) table->drop_rows();
  };
  return {adopt, attach, drop};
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
