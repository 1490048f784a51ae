// SPDX-License-Identifier: BSD-3-Clause
#include "blocking.hpp"
#include "execution.hpp"
#include "rows.hpp"

// These commands push and pop at the ends of lists.
namespace bulwark::kv {

namespace {

constexpr bool left_end = false, right_end = true;

/// Returns the new length.
std::int64_t push_elements(execution& run, std::string_view key, arguments_view elements, bool at_right) {
  run.walked += elements.size();
  return run.edit(key, value_kind::list, at_right ? "rpush" : "lpush", [&](collection& list) {
    for (const auto element : elements) list.ordered.insert(at_right ? list.ordered.size() : 0, element);
    return std::ssize(list.ordered);
  });
}

void drop_elements(execution& run, std::string_view key, std::size_t count, bool at_right) {
  run.edit(key, value_kind::list, at_right ? "rpop" : "lpop", [&](collection& list) {
    list.ordered.erase(list.ordered.ranks().take(count, at_right));
    return count > 0;
  });
}

/// Replies with an array if there is a count, and otherwise with one element. @pre The list exists.
void pop_elements(execution& run, std::string_view key, std::optional<std::size_t> count, bool at_right,
                  reply_builder& reply) {
  const auto& list = run.look(key, value_kind::list).ordered;
  const auto range = list.ranks().take(count.value_or(1), at_right);
  if (count) reply.array(range.size());
  for (const auto element : list.slice(range, at_right)) run.emit(reply, element);
  drop_elements(run, key, range.size(), at_right);
}

template <bool AtRight>
void list_push(execution& run, arguments_view arguments, reply_builder& reply) {
  reply.integer(push_elements(run, arguments[0], arguments.subspan(1), AtRight));
}

template <bool AtRight>
void list_push_if_present(execution& run, arguments_view arguments, reply_builder& reply) {
  if (!run.look(arguments[0])) return reply.integer(0);
  list_push<AtRight>(run, arguments, reply);
}

template <bool AtRight>
void list_pop(execution& run, arguments_view arguments, reply_builder& reply) {
  if (arguments.size() > 2) fail_arity(AtRight ? "rpop" : "lpop");
  std::optional<std::size_t> count;
  if (arguments.size() == 2) count = count_in(arguments[1]);
  if (run.look(arguments[0])) return pop_elements(run, arguments[0], count, AtRight, reply);
  if (count) return reply.null_array();
  reply.null();
}

void pop_first_list(execution& run, arguments_view keys, std::optional<std::size_t> count, bool at_right,
                    std::int64_t timeout, reply_builder& reply) {
  const auto key = first_with_elements(run, keys, value_kind::list);
  if (!key) return reply_nothing_yet(run, timeout, reply);
  reply.array(2);
  reply.bulk(*key);
  pop_elements(run, *key, count, at_right, reply);
}

template <bool AtRight>
void blocking_list_pop(execution& run, arguments_view arguments, reply_builder& reply) {
  pop_first_list(run, arguments.first(arguments.size() - 1), std::nullopt, AtRight,
                 timeout_in(run, arguments.back()), reply);
}

template <bool Blocks>
void lmpop(execution& run, arguments_view arguments, reply_builder& reply) {
  const multi_pop request{arguments.subspan(Blocks ? 1 : 0), "left", "right"};
  pop_first_list(run, request.keys, request.count, request.from_back,
                 Blocks ? timeout_in(run, arguments[0]) : 0, reply);
}

/// The arguments are two keys, optionally two ends, and optionally a timeout.
void lmove(execution& run, arguments_view arguments, reply_builder& reply) {
  const bool has_ends = arguments.size() >= 4;
  const bool from_right = !has_ends || is_second_of(arguments[2], "left", "right");
  const bool to_right = has_ends && is_second_of(arguments[3], "left", "right");
  const auto timeout = arguments.size() % 2 == 1 ? timeout_in(run, arguments.back()) : 0;
  const auto& source = awaited(run, arguments[0], value_kind::list).ordered;
  if (source.empty() && run.may_block()) return reply_nothing_yet(run, timeout, reply);
  if (source.empty()) return reply.null();
  const std::string element{source.at(from_right ? source.size() - 1 : 0)};
  run.emit(reply, element);
  // The push comes first, because it can fail, and because a rotated list must keep its expiry time.
  push_elements(run, arguments[1], std::array<std::string_view, 1>{element}, to_right);
  drop_elements(run, arguments[0], 1, from_right);
}

}  // namespace

command_rows list_end_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"lpush",      id{101}, write, -3, 1, 1, 1, true, false, "Prepends elements", v3 | on_lists | fast, list_push<left_end>, nullptr, "RW insert"},
    {"rpush",      id{102}, write, -3, 1, 1, 1, true, false, "Appends elements", v3 | on_lists | fast, list_push<right_end>, nullptr, "RW insert"},
    {"lpushx",     id{103}, write, -3, 1, 1, 1, true, false, "Prepends elements if the list exists", v3 | on_lists | fast, list_push_if_present<left_end>, nullptr, "RW insert"},
    {"rpushx",     id{104}, write, -3, 1, 1, 1, true, false, "Appends elements if the list exists", v3 | on_lists | fast, list_push_if_present<right_end>, nullptr, "RW insert"},
    {"lpop",       id{105}, write, -2, 1, 1, 1, false, true, "Removes and returns the first elements", v3 | on_lists | fast, list_pop<left_end>, nullptr, "RW access delete"},
    {"rpop",       id{106}, write, -2, 1, 1, 1, false, true, "Removes and returns the last elements", v3 | on_lists | fast, list_pop<right_end>, nullptr, "RW access delete"},
    {"blpop",      id{107}, write, -3, 1, -2, 1, false, true, "Waits for one of the lists, and pops its first element", v3 | on_lists | blocking, blocking_list_pop<left_end>, nullptr, "RW access delete"},
    {"brpop",      id{108}, write, -3, 1, -2, 1, false, true, "Waits for one of the lists, and pops its last element", v3 | on_lists | blocking, blocking_list_pop<right_end>, nullptr, "RW access delete"},
    {"lmpop",      id{109}, write, -4, 0, 0, 0, false, true, "Pops from the first list that exists", v3 | on_lists, lmpop<false>, nullptr, "RW access delete", more::counted_by_first},
    {"blmpop",     id{110}, write, -5, 0, 0, 0, false, true, "Works like LMPOP, but waits for an element", v3 | on_lists | blocking, lmpop<true>, nullptr, "RW access delete", more::counted_by_second},
    {"lmove",      id{111}, write, 5,  1, 2, 1, true, true, "Moves an element from one list to another", v3 | on_lists, lmove, nullptr, "RW access delete,RW insert"},
    {"blmove",     id{112}, write, 6,  1, 2, 1, true, true, "Works like LMOVE, but waits for an element", v3 | on_lists | blocking, lmove, nullptr, "RW access delete,RW insert"},
    {"rpoplpush",  id{113}, write, 3,  1, 2, 1, true, true, "The same as LMOVE with RIGHT LEFT", v3 | on_lists, lmove, nullptr, "RW access delete,RW insert"},
    {"brpoplpush", id{114}, write, 4,  1, 2, 1, true, true, "The same as BLMOVE with RIGHT LEFT", v3 | on_lists | blocking, lmove, nullptr, "RW access delete,RW insert"},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
