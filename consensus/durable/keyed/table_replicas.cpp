// SPDX-License-Identifier: BSD-3-Clause
#include "table_replicas.hpp"

#include <map>
#include <mutex>

#include "bulwark/actors/simulated_process.hpp"

namespace bulwark::consensus::keys {

struct shared_table {
  std::timed_mutex mutex;
  const key_table* table = nullptr;  ///< This is null unless the table is whole and follows its log.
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

  bytes apply(const bytes& command) override {
    const std::lock_guard guard{shared_->mutex};
    shared_->table = nullptr;  // The command may throw half-way.
    auto reply = machine_->apply(command);
    if (machine_->understands()) {
      static_cast<void>(table_.index());  // After a restore, this takes too long for a host.
      shared_->table = &table_;
    }
    return reply;
  }
  bytes query(const bytes& question) const override { return machine_->query(question); }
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

  const std::unique_ptr<state_machine> machine_;
  const key_table& table_ = dynamic_cast<replicated_machine<replicated_table>&>(*machine_).state();
  const std::shared_ptr<shared_table> shared_ = std::make_shared<shared_table>();
};

found_rows read_from(shared_table& shared, const read_rows& query, duration wait_max) {
  std::unique_lock guard{shared.mutex, std::try_to_lock};
  if (!guard && !guard.try_lock_for(wait_max)) return {};
  return shared.table ? shared.table->answer(query) : found_rows{};
}

}  // namespace

std::unique_ptr<state_machine> share_with_hosts(std::string name, std::unique_ptr<state_machine> machine) {
  return std::make_unique<shared_machine>(std::move(name), std::move(machine));
}

found_rows replica_reader::read(const read_rows& query) {
  constexpr duration wait_max = std::chrono::milliseconds{2};
  if (last_used_)
    if (auto found = read_from(*last_used_, query, wait_max); found.revision != 0) return found;
  auto& all = process_local<shared_tables>();
  const std::lock_guard guard{all.mutex};
  for (auto [next, end] = all.by_name.equal_range(name_); next != end; ++next) {
    last_used_ = next->second.lock();
    if (!last_used_) continue;
    if (auto found = read_from(*last_used_, query, {}); found.revision != 0) return found;
  }
  last_used_.reset();
  return {};
}

}  // namespace bulwark::consensus::keys
