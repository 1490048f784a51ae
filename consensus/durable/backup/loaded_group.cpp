// SPDX-License-Identifier: BSD-3-Clause
#include "backup/loaded_group.hpp"

#include "jobs/hosted_jobs.hpp"
#include "keyed/hosted_table.hpp"
#include "migration/movable_tables.hpp"

namespace bulwark::consensus::partitions {

namespace {

/// Keeps the store's part of a backup as it is.
class opaque_state final : public state_machine {
 public:
  explicit opaque_state(bytes& saved) : saved_{saved} {}

  bytes apply(const bytes& /*command*/) override { return {}; }
  bytes query(const bytes& /*question*/) const override { return {}; }
  std::optional<bytes> save() const override { return saved_; }
  bool restore(std::string_view saved) override {
    saved_ = saved;
    return true;
  }

 private:
  bytes& saved_;
};

}  // namespace

void require_readable(bool is_readable) {
  if (!is_readable)
    throw log_failure{
        log_error::damaged,
        "this program cannot read the partitions in the backup; a newer release may have written it"};
}

loaded_group::loaded_group(std::string_view saved)
    : machines_{std::make_unique<opaque_state>(unnamed_), factories_for(saved)} {
  require_readable(machines_.restore(saved) && machines_.understands());
}

/// Finds the tables in the backup itself, because this program need not declare them.
std::map<std::string, named_machines::factory> loaded_group::factories_for(std::string_view saved) {
  std::map<std::string, named_machines::factory> factories;
  const auto add = [&](const std::string& name, named_machines::claim_status) {
    const auto table = find_movable_table(name);
    if (!table) return other_states_.push_back(name);
    factories[name] = [this, name, has_keys = table->has_keys] {
      auto machine = has_keys ? keys::make_table_machine() : jobs::make_job_machine();
      tables_[name] = machine.get();
      return machine;
    };
  };
  require_readable(
      named_machines{std::make_unique<opaque_state>(unnamed_), {}, {}, wire_bytes_max, 0, add}.restore(
          saved));
  return factories;
}

void loaded_group::set_layout(const placement::cluster_layout& layout) {
  unnamed_.insert(0, placement::layout_header(layout));
}

void loaded_group::write(const piece_sink& output) {
  const auto cursor = machines_.begin_save();
  require_readable(cursor != nullptr);
  for (bool has_more = true; has_more;) {
    bytes piece;
    has_more = cursor->next(1U << 20, piece);
    output(piece);
  }
}

}  // namespace bulwark::consensus::partitions
