// SPDX-License-Identifier: BSD-3-Clause
#include "dumps.hpp"

#include "saved_entry.hpp"

namespace bulwark::kv {

dump::dump(const store_state& of)
    : clock_{of.clock}, version_{version_of(of.keys)}, keys_{of.keys.begin_walk()} {
  for (const auto& [name, library] : of.scripts.libraries()) file_.add_library(library.code);
  std::string revision_and_count;
  (void)keys_->next(2 * sizeof(std::uint64_t), revision_and_count);
}

std::optional<std::string> dump::next(std::size_t bytes_max) {
  if (keys_ && file_.ready() < bytes_max) walk_on(bytes_max);
  if (!keys_ && file_.ready() == 0) return std::nullopt;
  auto piece = file_.take(bytes_max);
  given_ += piece.size();
  return piece;
}

/// Keys that have ended go along, with a time that is past.
void dump::walk_on(std::size_t bytes_max) {
  const bool has_more = keys_->next(bytes_max, saved_);
  wire_reader in{saved_};
  auto left = in.left();
  std::string_view key;
  for (keyspace::entry one; get_entry(in, version_, key, one); left = in.left()) {
    const auto end = one.deadline == 0 ? std::nullopt : std::optional{clock_.to_wall(one.deadline)};
    switch (one.kind) {
      case value_kind::string: file_.add_string(key, one.value, end); break;
    }
  }
  saved_.erase(0, saved_.size() - left);
  if (has_more) return;
  keys_.reset();
  file_.finish();
}

dump* dumps::begin(std::string_view name, const store_state& of, instant now) {
  forget_idle(now);
  if (open_.size() >= at_once_max || open_.contains(name)) return nullptr;
  return &open_.emplace(name, open_dump{dump{of}, now}).first->second.it;
}

dump* dumps::go_on(std::string_view name, std::uint64_t given, instant now) {
  const auto found = open_.find(name);
  if (found == open_.end() || found->second.it.given() != given) return nullptr;
  found->second.asked = now;
  return &found->second.it;
}

void dumps::end(std::string_view name) { open_.erase(std::string{name}); }

void dumps::forget_idle(instant now) {
  std::erase_if(open_, [&](const auto& one) { return now - one.second.asked > idle_max; });
}

}  // namespace bulwark::kv
