// SPDX-License-Identifier: BSD-3-Clause
#include "dumps.hpp"

#include "saved_entry.hpp"

namespace bulwark::kv {

dump::dump(const store_state& state)
    : clock_{state.clock}, version_{version_of(state.keys)}, keys_{state.keys.begin_walk()} {
  for (const auto& [name, library] : state.scripts.libraries()) file_.add_library(library.code);
  std::string revision_and_count;
  (void)keys_->next(2 * sizeof(std::uint64_t), revision_and_count);
}

std::optional<std::string> dump::next(std::size_t bytes_max) {
  if (keys_ && file_.ready() < bytes_max) write_more_keys(bytes_max);
  if (!keys_ && file_.ready() == 0) return std::nullopt;
  auto piece = file_.take(bytes_max);
  offset_ += piece.size();
  return piece;
}

/// Expired keys are included, with an expiry time in the past.
void dump::write_more_keys(std::size_t bytes_max) {
  const bool has_more = keys_->next(bytes_max, saved_);
  wire_reader in{saved_};
  auto left = in.left();
  std::string_view key;
  for (keyspace::entry entry; get_entry(in, version_, key, entry); left = in.left()) {
    const auto end = entry.deadline == 0 ? std::nullopt : std::optional{clock_.to_wall(entry.deadline)};
    switch (entry.kind) {
      case value_kind::string: file_.add_string(key, entry.value, end); break;
    }
  }
  saved_.erase(0, saved_.size() - left);
  if (has_more) return;
  keys_.reset();
  file_.finish();
}

dump* dumps::begin(std::string_view name, const store_state& state, instant now) {
  forget_idle(now);
  if (open_.size() >= at_once_max || open_.contains(name)) return nullptr;
  return &open_.emplace(name, open_dump{dump{state}, now}).first->second.transfer;
}

dump* dumps::resume_at(std::string_view name, std::uint64_t offset, instant now) {
  const auto found = open_.find(name);
  if (found == open_.end() || found->second.transfer.offset() != offset) return nullptr;
  found->second.last_request = now;
  return &found->second.transfer;
}

void dumps::end(std::string_view name) { open_.erase(std::string{name}); }

void dumps::forget_idle(instant now) {
  std::erase_if(open_, [&](const auto& entry) { return now - entry.second.last_request > idle_max; });
}

}  // namespace bulwark::kv
