// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdlib>
#include <filesystem>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/core/wire.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/rows/row_pages.hpp"
#include "core/table/state_patch.hpp"
#include "storage/map_view.hpp"
#include "storage/row_engine.hpp"

/// A numbered series of changes, and a formula for the rows after each. Some rows are put, patched and erased
/// in turn. Each step also adds a row, so that a lost step stays visible, and half of those are dropped as
/// ranges.
namespace bulwark::consensus::rows::workload {

inline constexpr std::uint64_t cycled_rows = 7, steps_per_range = 20;

inline std::string noise(std::uint64_t seed, std::size_t size) {
  std::string text(size, '\0');
  for (random_stream random{seed}; auto& byte : text) byte = static_cast<char>(random());
  return text;
}

inline std::string cycled_name(std::uint64_t step) { return "cycled/" + std::to_string(step % cycled_rows); }
inline std::uint64_t phase_of(std::uint64_t step) { return step / cycled_rows % 4; }
inline std::string cycled_value(std::uint64_t step) {
  const auto phase = phase_of(step);
  auto value = noise(step - phase * cycled_rows, 300 + 20 * phase);
  return value.replace(40, 8, noise(step, 8));
}
inline std::string range_name(std::uint64_t step) {
  return "range/" + std::to_string(step / steps_per_range);
}
inline std::string added_name(std::uint64_t step) { return range_name(step) + '/' + std::to_string(step); }

/// The first step has the number 0.
inline void write_step(std::uint64_t step, row_sink& rows) {
  if (phase_of(step) == 0) {
    rows.put(cycled_name(step), cycled_value(step));
  } else if (phase_of(step) == 3) {
    rows.erase(cycled_name(step));
  } else {
    rows.patch(cycled_name(step), keys::make_patch(cycled_value(step - cycled_rows), cycled_value(step)));
  }
  rows.put(added_name(step), noise(step, 30));
  if ((step + 1) % (2 * steps_per_range) == 0)
    drop_range(rows, {range_name(step) + '/', range_name(step) + '0'});
}

inline map_view::row_map rows_after(std::uint64_t steps) {
  map_view::row_map rows;
  for (std::uint64_t step = 0; step < steps; ++step) {
    if (step + cycled_rows >= steps && phase_of(step) != 3) rows[cycled_name(step)] = cycled_value(step);
    const auto range = step / steps_per_range;
    if (range % 2 == 0 || range == steps / steps_per_range) rows[added_name(step)] = noise(step, 30);
  }
  return rows;
}

/// Compares both a scan and single reads.
inline bool has_rows_after(std::uint64_t steps, const row_view& view) {
  map_view expected, found;
  expected.rows = rows_after(steps);
  write_page(read_page(view, {"", std::string{ordinary_names_end}}, SIZE_MAX).data, found);
  for (std::uint64_t row = 0; row < cycled_rows; ++row)
    if (view.get(cycled_name(row)) != expected.get(cycled_name(row))) return false;
  return found.rows == expected.rows;
}

inline map_view::row_map scan_all(const row_view& view,
                                  row_range range = {"", std::string{ordinary_names_end}}) {
  map_view::row_map rows;
  for (const auto cursor = view.scan(range); cursor->next();) {
    if (!rows.empty() && rows.rbegin()->first >= cursor->name())
      throw std::logic_error{"the rows are out of order"};
    rows.emplace(cursor->name(), cursor->value());
  }
  const auto backwards = view.open(std::move(range), direction::descending);
  for (auto row = rows.rbegin(); row != rows.rend(); ++row)
    if (!backwards->next() || backwards->name() != row->first || backwards->value() != row->second)
      throw std::logic_error{"a descending scan has other rows"};
  if (backwards->next()) throw std::logic_error{"a descending scan has more rows"};
  return rows;
}

template <class Action>
std::optional<log_error> failure_of(const Action& action) try {
  static_cast<void>(action());
  return std::nullopt;
} catch (const log_failure& failure) {
  return failure.code();
}

struct scratch_folder {
  scratch_folder() {
    auto pattern = (std::filesystem::temp_directory_path() / "rows-XXXXXX").string();
    if (::mkdtemp(pattern.data()) == nullptr) throw std::runtime_error{"cannot create " + pattern};
    path = pattern;
  }
  scratch_folder(const scratch_folder&) = delete;
  ~scratch_folder() { std::filesystem::remove_all(path); }

  std::filesystem::path path;
};

}  // namespace bulwark::consensus::rows::workload
