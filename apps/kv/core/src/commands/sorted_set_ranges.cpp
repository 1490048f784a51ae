// SPDX-License-Identifier: BSD-3-Clause
#include "execution.hpp"
#include "rows.hpp"
#include "sorted_set_replies.hpp"

// These commands select members of sorted sets by rank, score or name.
namespace bulwark::kv {

namespace {

enum class by { rank, score, name };

/// Returns the position at which a range begins or ends.
std::size_t score_boundary(const element_sequence& members, std::string_view bound, bool is_upper) {
  const bool is_exclusive = bound.starts_with('(');
  bound.remove_prefix(is_exclusive ? 1 : 0);
  const auto equal =
      members.with_prefix(score_bytes(bound.empty() ? 0 : double_in(bound, "ERR min or max is not a float")));
  return is_exclusive == is_upper ? equal.begin : equal.end;
}

/// As in Redis, the result is meaningful only if the names ascend with the scores.
std::size_t name_boundary(const element_sequence& members, std::string_view bound, bool is_upper) {
  if (bound == "-") return 0;
  if (bound == "+") return members.size();
  if (!bound.starts_with('(') && !bound.starts_with('[')) fail("ERR min or max not valid string range item");
  const bool passes_equal = bound.starts_with('(') != is_upper;
  auto rest = members.ranks();
  while (rest.size() > 0) {
    const auto middle = rest.begin + rest.size() / 2;
    const auto order = scored_member_in(members.at(middle)).name.compare(bound.substr(1));
    if (order < 0 || (order == 0 && passes_equal))
      rest.begin = middle + 1;
    else
      rest.end = middle;
  }
  return rest.begin;
}

rank_range ranks_between(const element_sequence& members, by order, std::string_view from,
                         std::string_view to, bool is_reversed) {
  if (order == by::rank) {
    const auto range = index_range{from, to}.within(members.size());
    return members.ranks().skip(range.begin, is_reversed).take(range.size(), is_reversed);
  }
  if (is_reversed) std::swap(from, to);
  const auto boundary = order == by::score ? score_boundary : name_boundary;
  return {boundary(members, from, false), boundary(members, to, true)};
}

/// The arguments are a key and two bounds. Invalid bounds are reported before a wrong type.
rank_range selected_ranks(execution& run, arguments_view arguments, by order, bool is_reversed = false) {
  ranks_between({}, order, arguments[1], arguments[2], is_reversed);
  return ranks_between(run.read(arguments[0], zset_kind).ordered, order, arguments[1], arguments[2],
                       is_reversed);
}

struct range_query {
  by order = by::rank;
  bool is_reversed = false;
  bool accepts_order = false;  ///< The options REV, BYSCORE and BYLEX are allowed.
  bool accepts_scores = true;
  bool with_scores = false;

  /// Applies the options that follow the key and the bounds.
  rank_range evaluate(execution& run, arguments_view arguments) {
    std::int64_t offset = 0, limit = -1;
    for (option_reader options{arguments.subspan(3)}; !options.empty();) {
      if (accepts_scores && options.accept("withscores")) {
        with_scores = true;
      } else if (options.accept("limit", 2)) {
        offset = integer_in(options.next());
        limit = integer_in(options.next());
      } else if (accepts_order && !is_reversed && options.accept("rev")) {
        is_reversed = true;
      } else if (accepts_order && order == by::rank) {
        order = is_second_of(options.next(), "byscore", "bylex") ? by::name : by::score;
      } else {
        fail(syntax_error);
      }
    }
    if (order == by::rank && limit != -1)
      fail("ERR syntax error, LIMIT is only supported in combination with either BYSCORE or BYLEX");
    if (order == by::name && with_scores)
      fail("ERR syntax error, WITHSCORES not supported in combination with BYLEX");
    const auto range = selected_ranks(run, arguments, order, is_reversed);
    if (order == by::rank) return range;
    if (offset < 0) return {};
    return range.skip(offset, is_reversed).take(limit < 0 ? integer_max : limit, is_reversed);
  }
};

template <by Order, bool IsReversed>
void zrange(execution& run, arguments_view arguments, reply_builder& reply) {
  range_query query{Order, IsReversed, Order == by::rank && !IsReversed};
  const auto range = query.evaluate(run, arguments);
  begin_members(run, range.size(), query.with_scores, reply);
  for (const auto element : run.look(arguments[0], zset_kind).ordered.slice(range, query.is_reversed))
    emit_listed(run, scored_member_in(element), query.with_scores, reply);
}

void zrangestore(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto range =
      range_query{.accepts_order = true, .accepts_scores = false}.evaluate(run, arguments.subspan(1));
  run.traverse(range.size());
  collection result;
  for (const auto element : run.look(arguments[1], zset_kind).ordered.slice(range))
    put_member(result, scored_member_in(element), std::nullopt);
  run.store(arguments[0], zset_kind, result, "zrangestore");
  reply.integer(std::ssize(range));
}

template <by Order>
void zcount(execution& run, arguments_view arguments, reply_builder& reply) {
  reply.integer(std::ssize(selected_ranks(run, arguments, Order)));
}

template <by Order>
void zremrange(execution& run, arguments_view arguments, reply_builder& reply) {
  constexpr std::array events{"zremrangebyrank", "zremrangebyscore", "zremrangebylex"};
  const auto range = selected_ranks(run, arguments, Order);
  run.traverse(range.size());
  reply.integer(
      run.edit(arguments[0], zset_kind, events[static_cast<std::size_t>(Order)], [&](collection& members) {
        remove_members(members, range);
        return std::ssize(range);
      }));
}

}  // namespace

command_rows sorted_set_range_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"zrange",           id{156}, read,  -4, 1, 1, 1, false, true, "Returns the members between two ranks, scores or names", v3 | on_sorted_sets, zrange<by::rank, false>, nullptr, "RO access"},
    {"zrevrange",        id{157}, read,  -4, 1, 1, 1, false, true, "The same as ZRANGE with REV", v3 | on_sorted_sets, zrange<by::rank, true>, nullptr, "RO access"},
    {"zrangebyscore",    id{158}, read,  -4, 1, 1, 1, false, true, "The same as ZRANGE with BYSCORE", v3 | on_sorted_sets, zrange<by::score, false>, nullptr, "RO access"},
    {"zrevrangebyscore", id{159}, read,  -4, 1, 1, 1, false, true, "The same as ZRANGE with BYSCORE REV", v3 | on_sorted_sets, zrange<by::score, true>, nullptr, "RO access"},
    {"zrangebylex",      id{160}, read,  -4, 1, 1, 1, false, true, "The same as ZRANGE with BYLEX", v3 | on_sorted_sets, zrange<by::name, false>, nullptr, "RO access"},
    {"zrevrangebylex",   id{161}, read,  -4, 1, 1, 1, false, true, "The same as ZRANGE with BYLEX REV", v3 | on_sorted_sets, zrange<by::name, true>, nullptr, "RO access"},
    {"zrangestore",      id{162}, write, -5, 1, 2, 1, true, false, "Stores the result of ZRANGE", v3 | on_sorted_sets, zrangestore, nullptr, "OW update,RO access"},
    {"zcount",           id{163}, read,  4,  1, 1, 1, false, false, "Counts the members between two scores", v3 | on_sorted_sets | fast, zcount<by::score>, nullptr, "RO access"},
    {"zlexcount",        id{164}, read,  4,  1, 1, 1, false, false, "Counts the members between two names", v3 | on_sorted_sets | fast, zcount<by::name>, nullptr, "RO access"},
    {"zremrangebyrank",  id{165}, write, 4,  1, 1, 1, false, false, "Removes the members between two ranks", v3 | on_sorted_sets, zremrange<by::rank>, nullptr, "RW delete"},
    {"zremrangebyscore", id{166}, write, 4,  1, 1, 1, false, false, "Removes the members between two scores", v3 | on_sorted_sets, zremrange<by::score>, nullptr, "RW delete"},
    {"zremrangebylex",   id{167}, write, 4,  1, 1, 1, false, false, "Removes the members between two names", v3 | on_sorted_sets, zremrange<by::name>, nullptr, "RW delete"},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
