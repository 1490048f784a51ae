// SPDX-License-Identifier: BSD-3-Clause
#include "disk_pages.hpp"

#include "core/table/key_records.hpp"
#include "core/table/shard_pages.hpp"
#include "row_values.hpp"

namespace bulwark::consensus::keys {

void add_to_page(shard_page& page, const row_name& name, std::string_view value) {
  switch (name.kind) {
    case row_kind::record: return page.saves.push_back({std::string{name.rest}, decode_record(value)});
    case row_kind::reset:
      return page.saves.push_back({std::string{name.rest}, {.default_version = decode_number(value)}});
    case row_kind::request:
      (is_receipt_name(name.rest) ? page.receipts : page.requests).emplace(name.rest, decode_request(value));
      return;
    case row_kind::element: page.elements.emplace(name.rest, value); return;
    case row_kind::entry:
    case row_kind::timer:
    case row_kind::label:
    case row_kind::unfinished: return;
  }
  throw rows::damaged_row{"a row of a keyed service is of an unknown kind"};
}

void fill_page(shard_page& page, std::uint64_t table, const table_clocks& clocks,
               const rows::row_view& source) {
  constexpr std::size_t row_overhead_bytes = 128;
  auto range = shard_names{table, page.from.shard}.all();
  range.from = std::max(range.from, page.from.key);
  page.is_last = true;
  std::size_t bytes = 0;
  for (const auto rest = source.scan(std::move(range)); rest->next();) {
    if (bytes >= batch_bytes_max) {
      page.to = {page.from.shard, disk_section, std::string{rest->name()}};
      page.is_last = false;
      break;
    }
    bytes += row_overhead_bytes + rest->name().size() + rest->value().size();
    add_to_page(page, row_name::decode(rest->name(), rest->value()), rest->value());
  }
  make_times_relative(page, clocks);
}

}  // namespace bulwark::consensus::keys
