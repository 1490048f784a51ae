// SPDX-License-Identifier: BSD-3-Clause
#include "row_clone.hpp"

#include "core/rows/reserved_rows.hpp"

namespace bulwark::consensus::rows {

namespace {

void require_not_dropped(const row_view& view, const std::set<std::string>& prefixes) {
  for (const auto& dropped : dropped_ranges(view))
    for (const auto& prefix : prefixes)
      if (const auto kept = names_with(prefix); dropped.from <= kept.from && kept.from < dropped.to)
        throw log_failure{log_error::failed, "the rows that are to be cloned have been dropped"};
}

/// Returns the ranges before, between and after the prefixes.
std::vector<row_range> gaps_around(const std::set<std::string>& prefixes) {
  std::vector<row_range> gaps(1);
  for (const auto& prefix : prefixes) {
    gaps.back().to = prefix;
    gaps.push_back({names_with(prefix).to});
  }
  gaps.back().to = ordinary_names_end;
  std::erase_if(gaps, [](const row_range& gap) { return gap.from >= gap.to; });
  return gaps;
}

/// A gap as a whole must not be dropped, because later tables may get names in it.
void drop_used_prefixes(const row_view& view, row_range gap, std::size_t prefix_bytes, row_batch& batch) {
  for (auto first = view.scan(gap); first->next(); first = view.scan(gap)) {
    const auto used = names_with(std::string{first->name().substr(0, prefix_bytes)});
    drop_range(batch, used);
    gap.from = std::min(used.to, gap.to);
  }
}

}  // namespace

void clone_rows(const row_database& source, const std::set<std::string>& prefixes, const row_location& target,
                const std::function<void(row_batch&)>& finish) {
  row_directory{target}.clone_first(source, [&](row_database& clone) {
    require_not_dropped(*clone.pin(), prefixes);
    const auto gaps = gaps_around(prefixes);
    for (const auto& gap : gaps) clone.discard_files(gap);
    const auto view = clone.pin();
    clone.commit([&](row_batch& batch) {
      for (const auto& gap : gaps) drop_used_prefixes(*view, gap, prefixes.begin()->size(), batch);
      if (finish) finish(batch);
      write_slot(batch, first_rows_slot);
    });
  });
}

}  // namespace bulwark::consensus::rows
