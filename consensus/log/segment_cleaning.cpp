// SPDX-License-Identifier: BSD-3-Clause
#include "segment_cleaning.hpp"

#include <algorithm>
#include <map>
#include <tuple>

namespace bulwark::consensus {
namespace {

/// Fewer are not worth it: a group that saves snapshots frees them soon by itself.
constexpr std::uint32_t segments_min = 4;

/// Behind the first segments whose records are to be moved; 0 if it is not worth it.
std::uint32_t end_of_move(const log_index& index, std::uint32_t tail, std::uint64_t segment_bytes,
                          std::uint64_t bytes_max) {
  std::map<std::uint32_t, std::uint64_t> needed_in;
  for (const auto& [group, known] : index)
    for (const auto& [segment, bytes_of_group] : known.bytes_in())
      if (segment < tail) needed_in[segment] += bytes_of_group;
  std::uint32_t enough = 0;
  std::uint64_t needed = 0;
  for (auto at = needed_in.begin(); at != needed_in.end();) {
    needed += at->second;
    if (enough == 0 && needed >= bytes_max) enough = at->first + 1;
    const auto behind = ++at == needed_in.end() ? tail : at->first;
    const auto count = behind - needed_in.begin()->first;
    if (count >= segments_min && 4 * needed <= count * segment_bytes) return enough == 0 ? behind : enough;
  }
  return 0;
}

}  // namespace

std::vector<needed_record> records_to_move(const log_index& index, std::uint32_t tail,
                                           std::uint64_t segment_bytes, std::uint64_t bytes_max) {
  return records_before(index, end_of_move(index, tail, segment_bytes, bytes_max), bytes_max);
}

std::vector<needed_record> records_before(const log_index& index, std::uint32_t end,
                                          std::uint64_t bytes_max) {
  std::vector<needed_record> found;
  for (const auto& [group, known] : index)
    if (!known.bytes_in().empty() && known.bytes_in().begin()->first < end)
      known.for_each_behind(known.kept(), [&, id = group](slot at, record_location where) {
        if (where.segment < end) found.push_back({id, at, where});
      });
  std::ranges::sort(found, {}, [](const needed_record& one) {
    return std::tuple{one.where.segment, one.where.offset};
  });
  std::uint64_t sum = 0;
  const auto too_many = std::ranges::find_if(found, [&](const needed_record& one) {
    sum += one.where.size;
    return sum > bytes_max && sum > one.where.size;
  });
  found.erase(too_many, found.end());
  return found;
}

}  // namespace bulwark::consensus
