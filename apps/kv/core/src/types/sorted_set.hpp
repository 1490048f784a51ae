// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "collection.hpp"

/// In a sorted set, each element of `ordered` is a score followed by a name. Once the set has grown, `index`
/// maps names to scores.
namespace bulwark::kv {

struct scored_member {
  double score = 0;
  std::string_view name;
};

/// The result sorts like the score. Negative zero becomes zero. @pre The score is not NaN.
[[nodiscard]] std::string score_bytes(double score);
[[nodiscard]] scored_member scored_member_in(std::string_view element);

[[nodiscard]] std::optional<double> find_score(const collection& members, std::string_view name);
/// Returns the number of members that sort before this one.
[[nodiscard]] std::size_t rank_of_member(const collection& members, const scored_member& member);

/// `previous` must be the result of find_score().
void put_member(collection& members, const scored_member& member, std::optional<double> previous);
void remove_members(collection& members, rank_range range);

}  // namespace bulwark::kv
