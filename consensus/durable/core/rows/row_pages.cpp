// SPDX-License-Identifier: BSD-3-Clause
#include "row_pages.hpp"

#include <algorithm>

#include "bulwark/actors/core/wire.hpp"
#include "reserved_rows.hpp"

namespace bulwark::consensus::rows {

row_page read_page(const row_view& view, row_range range, std::size_t bytes_min) {
  auto skipped = dropped_ranges(view);
  skipped.push_back({range.to, range.to});
  const auto tag_notes = dropped_tags(view);
  const auto is_dropped = [&](const row_cursor& row) {
    return std::ranges::any_of(tag_notes, [&](const auto& note) {
      return row.name().starts_with(note.first) && has_tag(row.value(), note.second);
    });
  };
  row_page page;
  for (const auto& gap : skipped) {
    for (const auto rows = view.scan({range.from, std::min(gap.from, range.to)}); rows->next();) {
      if (is_dropped(*rows)) continue;
      if (page.data.size() >= bytes_min) {
        page.next = rows->name();
        return page;
      }
      wire_writer{page.data}.write(rows->name(), rows->value());
    }
    range.from = std::max(range.from, gap.to);
  }
  return page;
}

bool is_page(std::string_view data) {
  wire_reader in{data};
  for (std::string_view name, value; in.left() > 0;)
    if (!in.read(name, value)) return false;
  return true;
}

void write_page(std::string_view data, row_batch& batch) {
  wire_reader in{data};
  for (std::string_view name, value; in.read(name, value);) batch.put(name, value);
}

}  // namespace bulwark::consensus::rows
