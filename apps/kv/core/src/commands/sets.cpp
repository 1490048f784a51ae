// SPDX-License-Identifier: BSD-3-Clause
#include "execution.hpp"
#include "members.hpp"
#include "rows.hpp"
#include "src/types/field_table.hpp"

// These commands work on sets.
namespace bulwark::kv {

namespace {

constexpr auto set_kind = value_kind::set;

std::int64_t add_to_set(execution& run, std::string_view key, arguments_view names) {
  run.walked += names.size();
  return run.edit(key, set_kind, "sadd", [&](collection& members) {
    return std::ranges::count_if(names, [&](auto name) { return put_field(members, name); });
  });
}

std::int64_t remove_from_set(execution& run, std::string_view key, const auto& names,
                             std::string_view event) {
  run.walked += names.size();
  return run.edit(key, set_kind, event, [&](collection& members) {
    return std::ranges::count_if(names, [&](const auto& name) { return remove_field(members, name); });
  });
}

/// Redis returns a small set of integers in ascending order, and programs rely on that.
void reply_set(execution& run, const collection& members, reply_builder& reply) {
  run.require_reply_room(reply, fields_of(members).bytes() / 2);
  std::vector<std::string_view> names;
  for (const auto element : fields_of(members).all()) names.push_back(field_in(members, element).name);
  if (members.index.empty() &&
      std::ranges::all_of(names, [](auto name) { return to_integer(name).has_value(); }))
    std::ranges::sort(names, {}, to_integer);
  reply.set(names.size());
  for (const auto name : names) run.emit(reply, name);
}

void sadd(execution& run, arguments_view arguments, reply_builder& reply) {
  reply.integer(add_to_set(run, arguments[0], arguments.subspan(1)));
}

void srem(execution& run, arguments_view arguments, reply_builder& reply) {
  reply.integer(remove_from_set(run, arguments[0], arguments.subspan(1), "srem"));
}

void smembers(execution& run, arguments_view arguments, reply_builder& reply) {
  reply_set(run, run.read(arguments[0], set_kind), reply);
}

void sismember(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto& members = run.read(arguments[0], set_kind);
  run.walked += arguments.size();
  for (const auto name : arguments.subspan(1)) reply.integer(find_field(members, name).has_value());
}

void smismember(execution& run, arguments_view arguments, reply_builder& reply) {
  reply.array(arguments.size() - 1);
  sismember(run, arguments, reply);
}

void smove(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto& source = run.look(arguments[0], set_kind);
  if (source.empty()) return reply.integer(0);
  const bool is_same_set = &run.look(arguments[1], set_kind) == &source;
  const bool is_member = find_field(source, arguments[2]).has_value();
  reply.integer(is_member);
  if (!is_member || is_same_set) return;
  remove_from_set(run, arguments[0], arguments.subspan(2), "srem");
  add_to_set(run, arguments[1], arguments.subspan(2));
}

void spop(execution& run, arguments_view arguments, reply_builder& reply) {
  if (arguments.size() > 2) fail(syntax_error);
  const bool has_count = arguments.size() == 2;
  const auto count = has_count ? count_in(arguments[1]) : 1;
  const auto& members = run.look(arguments[0], set_kind);
  const auto ranks = random_ranks(run, reply, fields_of(members).size(), count);
  if (has_count)
    reply.set(ranks.size());
  else if (ranks.empty())
    reply.null();
  std::vector<std::string> names;
  for (const auto rank : ranks)
    run.emit(reply, names.emplace_back(field_in(members, fields_of(members).at(rank)).name));
  remove_from_set(run, arguments[0], names, "spop");
}

std::vector<const collection*> sets_at(execution& run, arguments_view keys) {
  std::vector<const collection*> sets;
  for (const auto key : keys) sets.push_back(&run.read(key, set_kind));
  return sets;
}

/// Returns up to `limit` members of the first set that are in all other sets, or in none of them.
collection filter_first_set(execution& run, const std::vector<const collection*>& sets, bool in_others,
                            std::size_t limit = 0) {
  collection result;
  for (const auto element : fields_of(*sets[0]).all()) {
    const auto name = field_in(*sets[0], element).name;
    run.traverse(sets.size() * (1 + name.size() / 256));
    const auto agrees = [&](const collection* other) {
      return find_field(*other, name).has_value() == in_others;
    };
    if (!std::all_of(sets.begin() + 1, sets.end(), agrees)) continue;
    put_field(result, name);
    if (fields_of(result).size() == limit) break;
  }
  return result;
}

collection limited_intersection(execution& run, arguments_view keys, std::size_t limit) {
  auto sets = sets_at(run, keys);
  std::ranges::stable_sort(sets, {}, [](const collection* members) { return fields_of(*members).size(); });
  return filter_first_set(run, sets, true, limit);
}

collection intersection_of_sets(execution& run, arguments_view keys) {
  return limited_intersection(run, keys, 0);
}

void add_all_members(execution& run, collection& result, const collection& members) {
  run.traverse(fields_of(members).size() + members.bytes() / 256);
  for (const auto element : fields_of(members).all()) put_field(result, field_in(members, element).name);
}

/// A bounded batch merges the sets that are smaller than the first, so that each member needs few lookups.
collection difference_of_sets(execution& run, arguments_view keys) {
  const auto sets = sets_at(run, keys);
  if (!run.header.is_bounded || sets.size() <= 2) return filter_first_set(run, sets, false);
  collection smaller;
  std::vector<const collection*> merged{sets[0], &smaller};
  for (const auto* other : std::span{sets}.subspan(1)) {
    if (fields_of(*other).size() < fields_of(*sets[0]).size()) {
      add_all_members(run, smaller, *other);
    } else {
      merged.push_back(other);
    }
  }
  return filter_first_set(run, merged, false);
}

collection union_of_sets(execution& run, arguments_view keys) {
  auto result = run.read(keys[0], set_kind);
  for (const auto* members : sets_at(run, keys.subspan(1))) add_all_members(run, result, *members);
  return result;
}

template <auto Combine>
void combine_sets(execution& run, arguments_view arguments, reply_builder& reply) {
  reply_set(run, Combine(run, arguments), reply);
}

void store_set(execution& run, std::string_view key, const collection& members, std::string_view event,
               reply_builder& reply) {
  run.store(key, set_kind, members, event);
  reply.integer(std::ssize(fields_of(members)));
}

void sinterstore(execution& run, arguments_view arguments, reply_builder& reply) {
  store_set(run, arguments[0], intersection_of_sets(run, arguments.subspan(1)), "sinterstore", reply);
}

void sunionstore(execution& run, arguments_view arguments, reply_builder& reply) {
  store_set(run, arguments[0], union_of_sets(run, arguments.subspan(1)), "sunionstore", reply);
}

void sdiffstore(execution& run, arguments_view arguments, reply_builder& reply) {
  store_set(run, arguments[0], difference_of_sets(run, arguments.subspan(1)), "sdiffstore", reply);
}

void sintercard(execution& run, arguments_view arguments, reply_builder& reply) {
  option_reader options{arguments};
  const auto count = count_in(options.next(), 1, "ERR numkeys should be greater than 0");
  if (count > options.rest().size()) fail("ERR Number of keys can't be greater than number of args");
  const auto keys = options.take(count);
  std::size_t limit = 0;
  while (options.accept("limit", 1)) limit = count_in(options.next(), 0, "ERR LIMIT can't be negative");
  options.require_end();
  reply.integer(std::ssize(fields_of(limited_intersection(run, keys, limit))));
}

}  // namespace

command_rows set_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"sadd",        id{123}, write, -3, 1, 1, 1, true, false, "Adds members and counts the new ones", v3 | on_sets | fast, sadd, nullptr, "RW insert"},
    {"srem",        id{124}, write, -3, 1, 1, 1, false, false, "Removes members from a set", v3 | on_sets | fast, srem, nullptr, "RW delete"},
    {"scard",       id{125}, read,  2,  1, 1, 1, false, false, "Counts the members of a set", v3 | on_sets | fast, count_members<set_kind>, nullptr, "RO"},
    {"smembers",    id{126}, read,  2,  1, 1, 1, false, true, "Returns all members", v3 | on_sets, smembers, nullptr, "RO access"},
    {"sismember",   id{127}, read,  3,  1, 1, 1, false, false, "Reports whether a set has a member", v3 | on_sets | fast, sismember, nullptr, "RO"},
    {"smismember",  id{128}, read,  -3, 1, 1, 1, false, true, "Reports which of the members a set has", v3 | on_sets | fast, smismember, nullptr, "RO access"},
    {"smove",       id{129}, write, 4,  1, 2, 1, false, false, "Moves a member to another set", v3 | on_sets | fast, smove, nullptr, "RW access delete,RW insert"},
    {"spop",        id{130}, write, -2, 1, 1, 1, false, true, "Removes and returns random members", v3 | on_sets | fast, spop, nullptr, "RW access delete"},
    {"srandmember", id{131}, read,  -2, 1, 1, 1, false, true, "Returns random members", v3 | on_sets | lengthy, random_members<set_kind>, nullptr, "RO access"},
    {"sscan",       id{132}, read,  -3, 1, 1, 1, false, true, "Returns the members page by page", v3 | on_sets, scan_members<set_kind>, nullptr, "RO access"},
    {"sinter",      id{133}, read,  -2, 1, -1, 1, false, true, "Returns the members that all sets have", v3 | on_sets, combine_sets<intersection_of_sets>, nullptr, "RO access"},
    {"sunion",      id{134}, read,  -2, 1, -1, 1, false, true, "Returns the members that any set has", v3 | on_sets, combine_sets<union_of_sets>, nullptr, "RO access"},
    {"sdiff",       id{135}, read,  -2, 1, -1, 1, false, true, "Returns the members that only the first set has", v3 | on_sets, combine_sets<difference_of_sets>, nullptr, "RO access"},
    {"sinterstore", id{136}, write, -3, 1, -1, 1, true, false, "Stores the result of SINTER", v3 | on_sets, sinterstore, nullptr, "RW update,RO access"},
    {"sunionstore", id{137}, write, -3, 1, -1, 1, true, false, "Stores the result of SUNION", v3 | on_sets, sunionstore, nullptr, "OW update,RO access"},
    {"sdiffstore",  id{138}, write, -3, 1, -1, 1, true, false, "Stores the result of SDIFF", v3 | on_sets, sdiffstore, nullptr, "OW update,RO access"},
    {"sintercard",  id{139}, read,  -3, 0, 0, 0, false, false, "Counts the result of SINTER", v3 | on_sets, sintercard, nullptr, "RO access", more::counted_by_first},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
