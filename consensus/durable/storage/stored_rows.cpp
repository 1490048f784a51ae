// SPDX-License-Identifier: BSD-3-Clause
#include "stored_rows.hpp"

#include <utility>

#include "core/rows/reserved_rows.hpp"

namespace bulwark::consensus::rows {

stored_rows::stored_rows(const row_location& location, std::shared_ptr<pending_rows> pending,
                         on_damage response)
    : directory_{location}, pending_{std::move(pending)} {
  const auto await_repair = [this](const std::string& cause) {
    database_.reset();
    directory_.mark_damaged(cause);
    pending_->lose(cause);
  };
  try {
    database_ = directory_.open();
    if (database_) show_database();
  } catch (const log_failure& failure) {
    if (failure.code() != log_error::damaged || response == on_damage::fail) throw;
    await_repair(failure.what());
  } catch (const damaged_row& damage) {
    if (response == on_damage::fail) throw;
    await_repair(location.path.string() + ": " + damage.what());
  }
}

/// The database may show a commit that has failed, so this is only called while all of it is durable.
void stored_rows::show_database() {
  // An engine may keep the view too, so its users are counted separately.
  const auto view = std::make_shared<std::shared_ptr<const row_view>>(database_->pin());
  pending_->set_stored({{view, view->get()}, read_slot(**view), database_});
  std::erase_if(views_, [](const auto& earlier) { return earlier.expired(); });
  views_.push_back(view);
}

bool stored_rows::write_next() {
  const std::lock_guard guard{mutex_};
  const bool has_committed = commit_changes();
  return erase_dropped() || erase_dropped_tags() || has_committed;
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
    auto& position = erased_up_to_.try_emplace(from, from).first->second;
    if (position >= to) continue;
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

bool stored_rows::erase_dropped_tags() {
  constexpr std::size_t visited_rows_max = 65'536;
  const auto view = pending_->stored().rows;
  const auto notes = dropped_tags(*view);
  if (notes.empty()) return false;
  // One pass serves all notes of a prefix.
  const auto& prefix = notes.begin()->first;
  const auto [first, end] = notes.equal_range(prefix);
  std::uint64_t tags = 0;
  for (auto note = first; note != end; ++note) tags |= note->second;
  if (tag_pass_.prefix != prefix || tag_pass_.tags != tags) tag_pass_ = {prefix, tags, prefix};

  std::vector<std::string> names;
  const auto rest = view->scan({tag_pass_.next, names_with(prefix).to});
  bool has_more = rest->next();
  for (std::size_t visited = 0; has_more && visited < visited_rows_max; ++visited, has_more = rest->next())
    if (has_tag(rest->value(), tags)) names.emplace_back(rest->name());
  if (!names.empty() || !has_more) {
    database_->commit([&, first_note = first, last_note = has_more ? first : end](row_batch& batch) {
      for (const auto& name : names) batch.erase(name);
      for (auto note = first_note; note != last_note; ++note)
        forget_dropped_tags(batch, prefix, note->second);
    });
    show_database();
  }
  tag_pass_ = has_more ? tag_pass{prefix, tags, std::string{rest->name()}} : tag_pass{};
  return true;
}

void stored_rows::install(std::shared_ptr<row_database> spare) {
  const std::lock_guard guard{mutex_};
  if (read_slot(*spare->pin()) < pending_->last_changed())
    throw log_failure{log_error::failed, "the rows that a peer has sent are older than those of this node"};
  replace_database(std::move(spare));
}

void stored_rows::repair(std::shared_ptr<row_database> spare) {
  const std::lock_guard guard{mutex_};
  if (!pending_->loss().empty()) replace_database(std::move(spare));
}

void stored_rows::replace_database(std::shared_ptr<row_database> spare) {
  directory_.make_current(*spare);
  const auto replaced = std::exchange(database_, std::move(spare));
  if (replaced) replaced->set_temporary(true);
  erased_up_to_.clear();
  tag_pass_ = {};
  show_database();
  pending_->on_replaced();
  try {
    if (!replaced) directory_.remove_spare();  // A damaged database is not open.
  } catch (const log_failure& failure) {
    // This call must not be repeated. The next start removes the files.
    throw log_failure{log_error::failed, failure.what()};
  }
}

std::optional<stored_rows::view_list> stored_rows::earlier_views() {
  const std::lock_guard guard{mutex_};
  for (const auto& [from, to] : dropped_ranges(*pending_->stored().rows))
    if (const auto erased = erased_up_to_.find(from); erased == erased_up_to_.end() || erased->second < to)
      return std::nullopt;
  if (!dropped_tags(*pending_->stored().rows).empty()) return std::nullopt;
  return view_list{views_.begin(), views_.end() - (views_.empty() ? 0 : 1)};
}

void stored_rows::compact(std::atomic<bool>& is_cancelled) {
  std::unique_lock guard{mutex_};
  const auto database = database_;
  guard.unlock();
  database->compact(is_cancelled);
}

}  // namespace bulwark::consensus::rows
