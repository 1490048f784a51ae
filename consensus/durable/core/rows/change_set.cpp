// SPDX-License-Identifier: BSD-3-Clause
#include "change_set.hpp"

#include <limits>

#include "core/table/state_patch.hpp"

namespace bulwark::consensus::rows {

namespace {

constexpr std::size_t row_overhead_bytes = 112, change_overhead_bytes = 80;

}  // namespace

void row_lookup::add_older(change_kind kind, std::string data) {
  if (kind == change_kind::patch) return patches_.push_back(std::move(data));
  needs_older_ = false;
  if (kind == change_kind::put) value_ = std::move(data);
}

std::optional<std::string> row_lookup::finish() {
  if (!value_ && !patches_.empty()) throw damaged_row{"a row that the log changes is missing"};
  for (; !patches_.empty(); patches_.pop_back()) keys::apply_patch(*value_, patches_.back());
  return std::move(value_);
}

std::optional<std::string> row_lookup::finish(const row_view& stored, std::string_view name) {
  if (needs_older_) value_ = stored.get(name);
  return finish();
}

void change_set::add(std::string_view name, change_kind kind, std::string_view data, std::uint64_t sequence,
                     std::uint64_t newest_reader) {
  const auto [row, is_new] = rows_.try_emplace(std::string{name});
  if (is_new) bytes_ += row_overhead_bytes + name.size();
  auto& changes = row->second;
  const auto is_last_unseen = [&] { return !changes.empty() && changes.back().sequence > newest_reader; };
  change added{sequence, kind, std::string{data}};
  if (kind != change_kind::patch) {
    while (is_last_unseen()) take_last(changes);
  } else if (is_last_unseen() && changes.back().kind == change_kind::put) {
    added = {sequence, change_kind::put, take_last(changes)};
    keys::apply_patch(added.data, data);
  }
  bytes_ += change_overhead_bytes + added.data.capacity();
  changes.push_back(std::move(added));
}

std::string change_set::take_last(history& changes) {
  auto data = std::move(changes.back().data);
  changes.pop_back();
  bytes_ -= change_overhead_bytes + data.capacity();
  return data;
}

void change_set::collect(const history& changes, std::uint64_t sequence, row_lookup& lookup) {
  for (auto older = changes.rbegin(); older != changes.rend() && lookup.needs_older(); ++older)
    if (older->sequence <= sequence) lookup.add_older(older->kind, older->data);
}

void change_set::look_up(std::string_view name, std::uint64_t sequence, row_lookup& lookup) const {
  if (const auto row = rows_.find(name); row != rows_.end()) collect(row->second, sequence, lookup);
}

const std::string* change_set::first_name(std::string_view from) const {
  const auto row = rows_.lower_bound(from);
  return row == rows_.end() ? nullptr : &row->first;
}

const std::string* change_set::last_name(std::string_view to) const {
  const auto end = rows_.lower_bound(to);
  return end == rows_.begin() ? nullptr : &std::prev(end)->first;
}

void change_set::write_to(row_batch& batch, const row_view& stored) const {
  for (const auto& [name, changes] : rows_) {
    row_lookup lookup;
    collect(changes, std::numeric_limits<std::uint64_t>::max(), lookup);
    if (const auto value = lookup.finish(stored, name)) {
      batch.put(name, *value);
    } else {
      batch.erase(name);
    }
  }
}

}  // namespace bulwark::consensus::rows
