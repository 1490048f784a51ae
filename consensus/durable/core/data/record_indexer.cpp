// SPDX-License-Identifier: BSD-3-Clause
#include "record_indexer.hpp"

#include <algorithm>
#include <map>

namespace bulwark::consensus::keys {

namespace {

std::string exceeds(const index_definition& index, std::size_t amount, const char* unit, std::size_t limit) {
  return "it has " + std::to_string(amount) + ' ' + unit + " for the index on " + field_list(index) +
         "; expected at most " + std::to_string(limit);
}

}  // namespace

record_indexer::record_indexer(std::vector<index_definition> indexes) : indexes_{std::move(indexes)} {
  const auto feed = std::ranges::find_if(indexes_, &index_definition::is_feed);
  if (feed == indexes_.end()) return;
  feed_ = *feed;
  indexes_.erase(feed);
}

bool record_indexer::has_unique_indexes() const {
  return std::ranges::any_of(indexes_, &index_definition::is_unique);
}

const index_definition* record_indexer::find(std::uint32_t id) const {
  if (feed_ && feed_->id == id) return &*feed_;
  const auto found = std::ranges::find(indexes_, id, &index_definition::id);
  return found == indexes_.end() ? nullptr : &*found;
}

std::string record_indexer::add_entries(const index_definition& index, const packed& state,
                                        std::vector<std::string>& entries) const {
  std::vector<std::string> added{index_prefix(index.id)};
  for (const auto& field : index.fields) {
    auto values = last_form_ ? values_of(field, last_form_->root(), state.bytes) : std::nullopt;
    if (!values)
      return "its field " + field.name +
             " cannot be read as it was stored; send the key any message, so that it is saved again";
    std::ranges::sort(*values);
    values->erase(std::unique(values->begin(), values->end()), values->end());
    if (const auto count = added.size() * values->size(); count > key_entries_max)
      return exceeds(index, count, "different values", key_entries_max);
    std::vector<std::string> longer;
    for (const auto& beginning : added)
      for (const auto& value : *values) {
        if (const auto size = beginning.size() + value.size(); size > entry_bytes_max)
          return exceeds(index, size, "bytes in one entry", entry_bytes_max);
        longer.push_back(beginning + value);
      }
    added = std::move(longer);
  }
  std::size_t bytes = 0;
  for (const auto& entry : added) bytes += entry.size();
  if (bytes > key_entry_bytes_max) return exceeds(index, bytes, "bytes of entries", key_entry_bytes_max);
  std::ranges::move(added, std::back_inserter(entries));
  return {};
}

record_indexer::listing record_indexer::list(const packed& state) const {
  listing listed;
  if (state.form.empty() || indexes_.empty()) return listed;
  if (!last_form_ || last_form_->text() != state.form) last_form_ = object_form::parse(state.form);
  for (const auto& index : indexes_)
    if (auto problem = add_entries(index, state, listed.entries); !problem.empty())
      listed.problems.push_back({index.id, std::move(problem)});
  std::ranges::sort(listed.entries);
  return listed;
}

std::vector<std::string> record_indexer::unique_entries(const packed& state) const {
  if (!has_unique_indexes()) return {};
  return unique_entries(list(state));
}

std::vector<std::string> record_indexer::unique_entries(listing listed) const {
  std::erase_if(listed.entries, [this](const std::string& entry) {
    const auto& index = *find(index_of_entry(entry));
    return !index.is_unique || has_empty_value(index, entry);
  });
  return std::move(listed.entries);
}

std::vector<index_entry> record_indexer::entries_of(const kept_key& stored) const {
  const auto& extension = stored.extension();
  std::vector<index_entry> entries;
  for (auto& name : list(stored.state).entries) entries.push_back({std::move(name)});
  if (extension.prepared.empty() && extension.claims.empty()) return entries;

  std::map<std::string, entry_state> states;
  const auto unless_prepared_again = extension.prepared.empty() ? entry_state::current : entry_state::leaving;
  for (auto& entry : std::exchange(entries, {})) states.emplace(std::move(entry.name), unless_prepared_again);
  for (const auto& change : extension.prepared)
    for (auto& name : list(change.state).entries)
      if (const auto [known, is_new] = states.emplace(std::move(name), entry_state::arriving); !is_new)
        known->second = entry_state::current;
  for (const auto& name : extension.claims) states.emplace(name, entry_state::arriving);
  for (const auto& [name, state] : states) entries.push_back({name, state});
  return entries;
}

}  // namespace bulwark::consensus::keys
