// SPDX-License-Identifier: BSD-3-Clause
#include "sorted_set.hpp"

#include <bit>

#include "field_table.hpp"

namespace bulwark::kv {

namespace {

// These limits affect the results of log entries, so they must not change.
constexpr std::size_t unindexed_members_max = 128;
constexpr std::size_t unindexed_bytes_max = 1u << 20;
constexpr std::uint64_t score_sign = std::uint64_t{1} << 63;

void index_member(collection& members, std::string_view element) {
  members.index.put(index_key(scored_member_in(element).name), element.substr(0, sizeof(double)));
}

}  // namespace

std::string score_bytes(double score) {
  const auto bits = std::bit_cast<std::uint64_t>(score == 0 ? 0.0 : score);
  return big_endian((bits & score_sign) != 0 ? ~bits : bits | score_sign);
}

scored_member scored_member_in(std::string_view element) {
  const auto bits = from_big_endian(element);
  return {std::bit_cast<double>((bits & score_sign) != 0 ? bits ^ score_sign : ~bits),
          bytes_after(element, sizeof(double))};
}

std::optional<double> find_score(const collection& members, std::string_view name) {
  if (members.index.empty()) {
    for (const auto element : members.ordered.all())
      if (bytes_after(element, sizeof(double)) == name) return scored_member_in(element).score;
  } else if (const auto score = members.index.find(index_key(name))) {
    return scored_member_in(*score).score;
  }
  return std::nullopt;
}

std::size_t rank_of_member(const collection& members, const scored_member& member) {
  return members.ordered.lower_bound(score_bytes(member.score).append(member.name));
}

void put_member(collection& members, const scored_member& member, std::optional<double> previous) {
  if (previous) members.ordered.erase_at(rank_of_member(members, {*previous, member.name}));
  const auto added = score_bytes(member.score).append(member.name);
  members.ordered.insert(members.ordered.lower_bound(added), added);
  if (!members.index.empty()) return index_member(members, added);
  if (members.ordered.size() > unindexed_members_max || members.ordered.bytes() > unindexed_bytes_max)
    for (const auto element : members.ordered.all()) index_member(members, element);
}

void remove_members(collection& members, rank_range range) {
  if (range.size() == members.ordered.size()) members.index = {};
  if (!members.index.empty())
    for (const auto element : members.ordered.slice(range))
      members.index.remove(index_key(scored_member_in(element).name));
  members.ordered.erase(range);
}

}  // namespace bulwark::kv
