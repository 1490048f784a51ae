// SPDX-License-Identifier: BSD-3-Clause
#include "execution.hpp"
#include "members.hpp"
#include "rows.hpp"

// These commands access the elements of lists by index or by value.
namespace bulwark::kv {

namespace {

constexpr auto list_kind = value_kind::list;
constexpr std::size_t unlimited = std::numeric_limits<std::size_t>::max();

/// The result is at least `size` if the index is out of range.
std::size_t rank_of_index(std::string_view word, std::size_t size) {
  const auto index = integer_in(word);
  return static_cast<std::size_t>(index) + (index < 0 ? size : 0);
}

struct list_search {
  bool from_right = false;
  std::size_t matches_max = 1;
  std::size_t skipped = 0;
  std::size_t compared_max = unlimited;
};

std::vector<std::size_t> ranks_of_element(execution& run, const element_sequence& list,
                                          std::string_view wanted, list_search search) {
  std::vector<std::size_t> ranks;
  std::size_t compared = 0;
  for (const auto element :
       list.slice(list.ranks().take(search.compared_max, search.from_right), search.from_right)) {
    // A comparison is cheap, and scripts of job queues search long lists.
    if (++compared % 16 == 0) run.traverse(1);
    if (element.size() == wanted.size()) run.traverse(wanted.size() / 1024);
    if (element != wanted) continue;
    if (search.skipped > 0)
      --search.skipped;
    else
      ranks.push_back(search.from_right ? list.size() - compared : compared - 1);
    if (ranks.size() == search.matches_max) break;
  }
  run.traverse(ranks.size());
  return ranks;
}

void lindex(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto& list = run.read(arguments[0], list_kind).ordered;
  const auto rank = list.empty() ? 0 : rank_of_index(arguments[1], list.size());
  if (rank >= list.size()) return reply.null();
  run.emit(reply, list.at(rank));
}

void lset(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto size = run.look(arguments[0], list_kind).ordered.size();
  if (size == 0) fail(no_such_key);
  const auto rank = rank_of_index(arguments[1], size);
  if (rank >= size) fail("ERR index out of range");
  run.edit(arguments[0], list_kind, "lset", [&](collection& list) {
    list.ordered.replace(rank, arguments[2]);
    return true;
  });
  reply.status("OK");
}

void lrange(execution& run, arguments_view arguments, reply_builder& reply) {
  const index_range indexes{arguments[1], arguments[2]};
  const auto& list = run.read(arguments[0], list_kind).ordered;
  const auto range = indexes.within(list.size());
  reply.array(range.size());
  for (const auto element : list.slice(range)) run.emit(reply, element);
}

void ltrim(execution& run, arguments_view arguments, reply_builder& reply) {
  const index_range indexes{arguments[1], arguments[2]};
  run.edit(arguments[0], list_kind, "ltrim", [&](collection& list) {
    const auto size = list.ordered.size();
    const auto kept = indexes.within(size);
    list.ordered.erase({kept.end, size});
    list.ordered.erase({0, kept.begin});
    return size > 0;
  });
  reply.status("OK");
}

void linsert(execution& run, arguments_view arguments, reply_builder& reply) {
  const bool is_after = is_second_of(arguments[1], "before", "after");
  const auto& elements = run.look(arguments[0], list_kind).ordered;
  const auto pivots = ranks_of_element(run, elements, arguments[2], {});
  if (pivots.empty()) return reply.integer(elements.empty() ? 0 : -1);
  reply.integer(run.edit(arguments[0], list_kind, "linsert", [&](collection& list) {
    list.ordered.insert(pivots[0] + (is_after ? 1 : 0), arguments[3]);
    return std::ssize(list.ordered);
  }));
}

void lrem(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto count = std::max(integer_in(arguments[1]), -integer_max);
  const list_search search{count < 0, count == 0 ? unlimited : static_cast<std::size_t>(std::abs(count))};
  reply.integer(run.edit(arguments[0], list_kind, "lrem", [&](collection& list) {
    auto ranks = ranks_of_element(run, list.ordered, arguments[2], search);
    if (!search.from_right) std::ranges::reverse(ranks);
    for (const auto rank : ranks) list.ordered.erase_at(rank);
    return std::ssize(ranks);
  }));
}

void lpos(execution& run, arguments_view arguments, reply_builder& reply) {
  list_search search;
  bool has_count = false;
  const auto unlimited_if_zero = [](std::size_t limit) { return limit == 0 ? unlimited : limit; };
  for (option_reader options{arguments.subspan(2)}; !options.empty();) {
    if (options.accept("rank", 1)) {
      const auto rank = integer_between(options.next(), -integer_max, integer_max);
      if (rank == 0)
        fail(
            "ERR RANK can't be zero: use 1 to start from the first match, 2 from the second ... or use "
            "negative to start from the end of the list");
      search.from_right = rank < 0;
      search.skipped = std::abs(rank) - 1;
    } else if (options.accept("count", 1)) {
      has_count = true;
      search.matches_max = unlimited_if_zero(count_in(options.next(), 0, "ERR COUNT can't be negative"));
    } else if (options.accept("maxlen", 1)) {
      search.compared_max = unlimited_if_zero(count_in(options.next(), 0, "ERR MAXLEN can't be negative"));
    } else {
      fail(syntax_error);
    }
  }
  const auto ranks = ranks_of_element(run, run.read(arguments[0], list_kind).ordered, arguments[1], search);
  if (has_count)
    reply.array(ranks.size());
  else if (ranks.empty())
    reply.null();
  for (const auto rank : ranks) {
    reply.integer(static_cast<std::int64_t>(rank));
    run.require_reply_room(reply);
  }
}

}  // namespace

command_rows list_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"llen",    id{115}, read,  2,  1, 1, 1, false, false, "Counts the elements of a list", v3 | on_lists | fast, count_members<list_kind>, nullptr, "RO"},
    {"lindex",  id{116}, read,  3,  1, 1, 1, false, true, "Returns the element at an index", v3 | on_lists, lindex, nullptr, "RO access"},
    {"lset",    id{117}, write, 4,  1, 1, 1, true, false, "Replaces the element at an index", v3 | on_lists, lset, nullptr, "RW update"},
    {"lrange",  id{118}, read,  4,  1, 1, 1, false, true, "Returns the elements between two indexes", v3 | on_lists, lrange, nullptr, "RO access"},
    {"ltrim",   id{119}, write, 4,  1, 1, 1, false, false, "Keeps only the elements between two indexes", v3 | on_lists, ltrim, nullptr, "RW delete"},
    {"linsert", id{120}, write, 5,  1, 1, 1, true, false, "Inserts an element next to another", v3 | on_lists, linsert, nullptr, "RW insert"},
    {"lrem",    id{121}, write, 4,  1, 1, 1, false, false, "Removes occurrences of an element", v3 | on_lists, lrem, nullptr, "RW delete"},
    {"lpos",    id{122}, read,  -3, 1, 1, 1, false, true, "Returns the indexes of an element", v3 | on_lists, lpos, nullptr, "RO access"},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
