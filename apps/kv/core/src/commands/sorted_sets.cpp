// SPDX-License-Identifier: BSD-3-Clause
#include "blocking.hpp"
#include "execution.hpp"
#include "rows.hpp"
#include "sorted_set_replies.hpp"

// These commands add, find and pop the members of sorted sets.
namespace bulwark::kv {

namespace {

struct zadd_options {
  bool if_absent = false, if_present = false, if_greater = false, if_less = false;
  bool counts_changes = false, increments = false;

  [[nodiscard]] bool allow(std::optional<double> old, double score) const {
    if (!old) return !if_present;
    return !if_absent && (!if_greater || score > *old) && (!if_less || score < *old);
  }
};

zadd_options read_zadd_options(option_reader& words) {
  zadd_options options;
  while (true) {
    if (words.accept("nx"))
      options.if_absent = true;
    else if (words.accept("xx"))
      options.if_present = true;
    else if (words.accept("gt"))
      options.if_greater = true;
    else if (words.accept("lt"))
      options.if_less = true;
    else if (words.accept("ch"))
      options.counts_changes = true;
    else if (words.accept("incr"))
      options.increments = true;
    else
      break;
  }
  if (words.empty() || words.rest().size() % 2 != 0) fail(syntax_error);
  if (options.if_absent && options.if_present)
    fail("ERR XX and NX options at the same time are not compatible");
  if (int{options.if_absent} + int{options.if_greater} + int{options.if_less} > 1)
    fail("ERR GT, LT, and/or NX options at the same time are not compatible");
  if (options.increments && words.rest().size() > 2)
    fail("ERR INCR option supports a single increment-element pair");
  return options;
}

void increment_score(execution& run, std::string_view key, scored_member member, const zadd_options& options,
                     reply_builder& reply) {
  const auto old = find_score(run.look(key, zset_kind), member.name);
  if (old) member.score += *old;
  if (std::isnan(member.score) && !options.if_absent) fail("ERR resulting score is not a number (NaN)");
  if (!options.allow(old, member.score)) return reply.null();
  reply.real(score_text(member.score));
  if (old == member.score) return;
  run.edit(key, zset_kind, "zincr", [&](collection& members) {
    put_member(members, member, old);
    return true;
  });
}

template <bool Increments>
void zadd(execution& run, arguments_view arguments, reply_builder& reply) {
  option_reader words{arguments.subspan(1)};
  const auto options = read_zadd_options(words);
  std::vector<scored_member> given;
  while (!words.empty()) given.push_back({double_in(words.next()), words.next()});
  if (Increments || options.increments) return increment_score(run, arguments[0], given[0], options, reply);
  run.walked += arguments.size();
  std::int64_t added = 0, changed = 0;
  run.edit(arguments[0], zset_kind, "zadd", [&](collection& members) {
    for (const auto& member : given) {
      const auto old = find_score(members, member.name);
      if (old == member.score || !options.allow(old, member.score)) continue;
      put_member(members, member, old);
      ++changed;
      if (!old) ++added;
    }
    return changed;
  });
  reply.integer(options.counts_changes ? changed : added);
}

std::optional<std::size_t> rank_by_name(const collection& members, std::string_view name) {
  const auto score = find_score(members, name);
  if (!score) return std::nullopt;
  return rank_of_member(members, {*score, name});
}

void zrem(execution& run, arguments_view arguments, reply_builder& reply) {
  run.walked += arguments.size();
  reply.integer(run.edit(arguments[0], zset_kind, "zrem", [&](collection& members) {
    const auto before = std::ssize(members.ordered);
    for (const auto name : arguments.subspan(1))
      if (const auto rank = rank_by_name(members, name)) remove_members(members, {*rank, *rank + 1});
    return before - std::ssize(members.ordered);
  }));
}

void zscore(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto& members = run.read(arguments[0], zset_kind);
  run.walked += arguments.size();
  for (const auto name : arguments.subspan(1)) {
    if (const auto score = find_score(members, name))
      reply.real(score_text(*score));
    else
      reply.null();
  }
}

void zmscore(execution& run, arguments_view arguments, reply_builder& reply) {
  reply.array(arguments.size() - 1);
  zscore(run, arguments, reply);
}

template <bool FromHighest>
void zrank(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto& members = run.read(arguments[0], zset_kind);
  const auto rank = rank_by_name(members, arguments[1]);
  if (!rank) return reply.null();
  reply.integer(static_cast<std::int64_t>(FromHighest ? members.ordered.size() - 1 - *rank : *rank));
}

enum class pop_shape { bare, flat_array, nested_array };

void pop_members(execution& run, std::string_view key, std::size_t count, bool from_highest, pop_shape shape,
                 reply_builder& reply) {
  const auto& ordered = run.look(key, zset_kind).ordered;
  const auto range = ordered.ranks().take(count, from_highest);
  if (shape != pop_shape::bare) reply.array(shape == pop_shape::flat_array ? 2 * range.size() : range.size());
  for (const auto element : ordered.slice(range, from_highest)) {
    if (shape == pop_shape::nested_array) reply.array(2);
    emit_with_score(run, scored_member_in(element), reply);
  }
  run.edit(key, zset_kind, from_highest ? "zpopmax" : "zpopmin", [&](collection& members) {
    remove_members(members, range);
    return range.size();
  });
}

template <bool FromHighest>
void zpop(execution& run, arguments_view arguments, reply_builder& reply) {
  if (arguments.size() > 2) fail(syntax_error);
  const bool has_count = arguments.size() == 2;
  const auto shape =
      has_count && run.spoken == protocol::resp3 ? pop_shape::nested_array : pop_shape::flat_array;
  pop_members(run, arguments[0], has_count ? count_in(arguments[1]) : 1, FromHighest, shape, reply);
}

template <bool FromHighest>
void bzpop(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto timeout = timeout_in(run, arguments.back());
  const auto key = first_with_elements(run, arguments.first(arguments.size() - 1), zset_kind);
  if (!key) return reply_nothing_yet(run, timeout, reply);
  reply.array(3);
  reply.bulk(*key);
  pop_members(run, *key, 1, FromHighest, pop_shape::bare, reply);
}

template <bool Blocks>
void zmpop(execution& run, arguments_view arguments, reply_builder& reply) {
  const multi_pop request{arguments.subspan(Blocks ? 1 : 0), "min", "max"};
  const auto timeout = Blocks ? timeout_in(run, arguments[0]) : 0;
  const auto key = first_with_elements(run, request.keys, zset_kind);
  if (!key) return reply_nothing_yet(run, timeout, reply);
  reply.array(2);
  reply.bulk(*key);
  pop_members(run, *key, request.count, request.from_back, pop_shape::nested_array, reply);
}

}  // namespace

command_rows sorted_set_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"zadd",        id{140}, write, -4, 1, 1, 1, true, false, "Sets the scores of members", v3 | on_sorted_sets | fast, zadd<false>, nullptr, "RW update"},
    {"zincrby",     id{141}, write, 4,  1, 1, 1, true, true, "Adds to the score of a member", v3 | on_sorted_sets | fast, zadd<true>, nullptr, "RW access update"},
    {"zrem",        id{142}, write, -3, 1, 1, 1, false, false, "Removes members from a sorted set", v3 | on_sorted_sets | fast, zrem, nullptr, "RW delete"},
    {"zcard",       id{143}, read,  2,  1, 1, 1, false, false, "Counts the members of a sorted set", v3 | on_sorted_sets | fast, count_members<zset_kind>, nullptr, "RO"},
    {"zscore",      id{144}, read,  3,  1, 1, 1, false, true, "Returns the score of a member", v3 | on_sorted_sets | fast, zscore, nullptr, "RO access"},
    {"zmscore",     id{145}, read,  -3, 1, 1, 1, false, true, "Returns the scores of members", v3 | on_sorted_sets | fast, zmscore, nullptr, "RO access"},
    {"zrank",       id{146}, read,  3,  1, 1, 1, false, false, "Counts the members before a member", v3 | on_sorted_sets | fast, zrank<false>, nullptr, "RO access"},
    {"zrevrank",    id{147}, read,  3,  1, 1, 1, false, false, "Counts the members after a member", v3 | on_sorted_sets | fast, zrank<true>, nullptr, "RO access"},
    {"zpopmin",     id{148}, write, -2, 1, 1, 1, false, true, "Removes and returns the lowest members", v3 | on_sorted_sets | fast, zpop<false>, nullptr, "RW access delete"},
    {"zpopmax",     id{149}, write, -2, 1, 1, 1, false, true, "Removes and returns the highest members", v3 | on_sorted_sets | fast, zpop<true>, nullptr, "RW access delete"},
    {"bzpopmin",    id{150}, write, -3, 1, -2, 1, false, true, "Waits for one of the sorted sets, and pops its lowest member", v3 | on_sorted_sets | fast | blocking, bzpop<false>, nullptr, "RW access delete"},
    {"bzpopmax",    id{151}, write, -3, 1, -2, 1, false, true, "Waits for one of the sorted sets, and pops its highest member", v3 | on_sorted_sets | fast | blocking, bzpop<true>, nullptr, "RW access delete"},
    {"zmpop",       id{152}, write, -4, 0, 0, 0, false, true, "Pops from the first sorted set that exists", v3 | on_sorted_sets, zmpop<false>, nullptr, "RW access delete", more::counted_by_first},
    {"bzmpop",      id{153}, write, -5, 0, 0, 0, false, true, "Works like ZMPOP, but waits for a member", v3 | on_sorted_sets | blocking, zmpop<true>, nullptr, "RW access delete", more::counted_by_second},
    {"zrandmember", id{154}, read,  -2, 1, 1, 1, false, true, "Returns random members", v3 | on_sorted_sets | lengthy, random_members<zset_kind>, nullptr, "RO access"},
    {"zscan",       id{155}, read,  -3, 1, 1, 1, false, true, "Returns the members and scores page by page", v3 | on_sorted_sets, scan_members<zset_kind>, nullptr, "RO access"},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
