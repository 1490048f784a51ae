// SPDX-License-Identifier: BSD-3-Clause
#include "copying_writer.hpp"

#include <tuple>

#include "core/data/data_rows.hpp"
#include "core/table/key_records.hpp"

namespace bulwark::consensus::keys {

namespace {

// These return the size of the row.

std::size_t copy_row(table_writer& target, const std::string& key, const kept_key& stored) {
  target.write(record_change{key, stored});
  return summary_of(key, stored).bytes;
}

std::size_t copy_row(table_writer& target, const std::string& key, std::uint32_t default_version) {
  target.write(record_change{key, {.default_version = default_version}});
  return default_history::overhead_bytes + key.size();
}

std::size_t copy_row(table_writer& target, const std::string& id, const request_record& record) {
  target.write(request_change{id, {}, record});
  return summary_of(id, record).bytes;
}

std::size_t copy_row(table_writer& target, const std::string& name, const std::string& element) {
  target.write_element(name, element);
  return name.size() + element.size();
}

}  // namespace

bool copying_writer::is_copied(std::uint32_t section, const std::string& name) const {
  return std::tie(section, name) < std::tie(next_.section, next_.name);
}

void copying_writer::write(const record_change& change) {
  memory_.write(change);
  if (!is_copied(shard_of(change.key), change.key)) return;
  auto copied = change;
  if (!is_copied(copy_position::resets,
                 change.key)) {  // The disk has the key's record, but no note of a reset.
    copied.replaces.is_reset = false;
    if (is_blank(copied.what)) copied.what = {};
  }
  disk_.write(copied);
}

void copying_writer::write(const request_change& change) {
  memory_.write(change);
  if (is_copied(is_receipt_name(change.id) ? copy_position::receipts : copy_position::requests, change.id))
    disk_.write(change);
}

void copying_writer::write_element(const std::string& name, std::string_view value) {
  memory_.write_element(name, value);
  if (is_copied(copy_position::elements + shard_of_element(name), name)) disk_.write_element(name, value);
}

void copying_writer::drop_changes(std::uint32_t shard, std::uint64_t before, std::uint64_t below) {
  memory_.drop_changes(shard, before, below);
  disk_.drop_changes(shard, before, below);
}

template <class Rows>
std::size_t copying_writer::copy_section(const Rows& rows, std::size_t bytes_min) {
  std::size_t bytes = 0;
  auto row = rows.lower_bound(next_.name);
  for (; row != rows.end() && bytes < bytes_min; ++row) bytes += copy_row(disk_, row->first, row->second);
  next_ = row == rows.end() ? copy_position{next_.section + 1} : copy_position{next_.section, row->first};
  return bytes;
}

void copying_writer::copy_page(const records& kept, std::size_t bytes_min) {
  for (std::size_t bytes = 0; bytes < bytes_min && !next_.is_at_end();) {
    const auto rest = bytes_min - bytes;
    switch (next_.section) {
      case copy_position::resets: bytes += copy_section(kept.defaults.reset_keys, rest); break;
      case copy_position::requests: bytes += copy_section(kept.requests.entries, rest); break;
      case copy_position::receipts: bytes += copy_section(kept.receipts.entries, rest); break;
      default:
        bytes += next_.section < shard_count
                     ? copy_section(kept.shards[next_.section].keys, rest)
                     : copy_section(kept.shards[next_.section - copy_position::elements].elements, rest);
    }
    // A table without elements must finish in the same command as before version 9.
    while (next_.section >= copy_position::elements && !next_.is_at_end() &&
           kept.shards[next_.section - copy_position::elements].elements.empty())
      next_ = {next_.section + 1};
  }
}

}  // namespace bulwark::consensus::keys
