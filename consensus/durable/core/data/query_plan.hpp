// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "core/rows/row_view.hpp"
#include "index_values.hpp"

/// Turns the conditions of a query into a range of an index. All functions throw std::invalid_argument with a
/// text for the user.
namespace bulwark::consensus::keys {

inline constexpr std::size_t service_indexes_max = 16, index_fields_max = 8;

enum class comparison : std::uint8_t { equal, at_least, above, at_most, below };

struct encoded_condition {
  indexed_field field;
  comparison compares = comparison::equal;
  std::string value;
};

struct query_shape {
  std::vector<encoded_condition> conditions{};
  std::optional<indexed_field> order{};
};

struct query_plan {
  index_definition index;
  rows::row_range range;
  std::string prefix{};  ///< All rows with the equal values begin with this.
};

/// Checks the fields, and sets the ID.
[[nodiscard]] index_definition define_index(std::vector<indexed_field> fields, bool is_unique,
                                            bool has_fixed_defaults);
[[nodiscard]] index_definition define_feed(std::int64_t retention_ms);

/// Returns a plan for each index that serves the query, the shortest index first. If there is none, the error
/// names the index to declare for the type `state_name`.
[[nodiscard]] std::vector<query_plan> plan_query(const std::vector<index_definition>& indexes,
                                                 const query_shape& query, std::string_view state_name);

/// Returns the part of the range that follows a row in this direction.
[[nodiscard]] rows::row_range range_after(rows::row_range range, const std::string& row, bool is_descending);

}  // namespace bulwark::consensus::keys
