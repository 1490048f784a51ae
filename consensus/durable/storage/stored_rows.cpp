// SPDX-License-Identifier: BSD-3-Clause
#include "stored_rows.hpp"

#include "core/rows/reserved_rows.hpp"

namespace bulwark::consensus::rows {

stored_rows::stored_rows(const row_location& location, std::shared_ptr<pending_rows> pending)
    : directory_{location}, pending_{std::move(pending)}, database_{directory_.open()} {
  if (database_) show_database();
}

/// The database may show a commit that has failed, so this is only called while all of it is durable.
void stored_rows::show_database() {
  auto view = database_->pin();
  const auto at = read_slot(*view);
  pending_->set_stored({std::move(view), at, database_});
}

bool stored_rows::write_next() {
  const std::lock_guard guard{mutex_};
  const bool has_committed = commit_changes();
  return erase_dropped() || has_committed;
}

bool stored_rows::commit_changes() {
  const auto frozen = pending_->next_to_commit();
  if (!frozen) return false;
  if (!database_) database_ = directory_.create_first();
  database_->commit([&](row_batch& batch) {
    frozen->set->changes.write_to(batch, *pending_->stored().rows);
    write_slot(batch, frozen->last);
  });
  show_database();
  return true;
}

bool stored_rows::erase_dropped() {
  constexpr std::size_t step_rows_max = 16'384, step_bytes_max = 16u << 20;
  const auto view = pending_->stored().rows;
  for (const auto& [from, to] : dropped_ranges(*view)) {
    auto& position = erased_up_to_.try_emplace({from, to}, from).first->second;
    std::vector<std::string> names;
    const auto rest = view->scan({position, to});
    for (std::size_t read_bytes = 0;
         names.size() < step_rows_max && read_bytes < step_bytes_max && rest->next();)
      read_bytes += names.emplace_back(rest->name()).size() + rest->value().size();
    if (names.empty()) {
      position = to;
      continue;
    }
    database_->commit([&](row_batch& batch) {
      for (const auto& name : names) batch.erase(name);
    });
    position = names.back();
    show_database();
    return true;
  }
  return false;
}

void stored_rows::install(std::shared_ptr<row_database> spare) {
  const std::lock_guard guard{mutex_};
  if (read_slot(*spare->pin()) < pending_->last_changed())
    throw log_failure{log_error::failed, "the rows that a peer has sent are older than those of this node"};
  directory_.make_current(*spare);
  if (database_) database_->set_temporary(true);
  database_ = std::move(spare);
  erased_up_to_.clear();
  show_database();
}

}  // namespace bulwark::consensus::rows
