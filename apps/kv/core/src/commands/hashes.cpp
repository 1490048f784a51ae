// SPDX-License-Identifier: BSD-3-Clause
#include "execution.hpp"
#include "floats.hpp"
#include "members.hpp"
#include "rows.hpp"
#include "src/types/field_table.hpp"

// These commands work on hashes.
namespace bulwark::kv {

namespace {

constexpr auto hash_kind = value_kind::hash;

/// Returns the number of new fields.
std::int64_t put_fields_of(execution& run, std::string_view key, arguments_view pairs,
                           std::string_view event) {
  std::int64_t added = 0;
  run.edit(key, hash_kind, event, [&](collection& table) {
    for (std::size_t at = 0; at < pairs.size(); at += 2)
      added += put_field(table, pairs[at], pairs[at + 1]) ? 1 : 0;
    return true;
  });
  run.walked += pairs.size();
  return added;
}

void hset(execution& run, arguments_view arguments, reply_builder& reply) {
  if (arguments.size() % 2 == 0) fail_arity("hset");
  reply.integer(put_fields_of(run, arguments[0], arguments.subspan(1), "hset"));
}

void hmset(execution& run, arguments_view arguments, reply_builder& reply) {
  if (arguments.size() % 2 == 0) fail_arity("hmset");
  put_fields_of(run, arguments[0], arguments.subspan(1), "hset");
  reply.status("OK");
}

void hsetnx(execution& run, arguments_view arguments, reply_builder& reply) {
  if (find_field(run.look(arguments[0], hash_kind), arguments[1])) return reply.integer(0);
  hset(run, arguments, reply);
}

void hget(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto& table = run.read(arguments[0], hash_kind);
  for (const auto name : arguments.subspan(1)) {
    if (const auto value = find_field(table, name))
      run.emit(reply, *value);
    else
      reply.null();
  }
  run.walked += arguments.size();
}

void hmget(execution& run, arguments_view arguments, reply_builder& reply) {
  reply.array(arguments.size() - 1);
  hget(run, arguments, reply);
}

void hdel(execution& run, arguments_view arguments, reply_builder& reply) {
  run.walked += arguments.size();
  reply.integer(run.edit(arguments[0], hash_kind, "hdel", [&](collection& table) {
    return std::ranges::count_if(arguments.subspan(1), [&](auto name) { return remove_field(table, name); });
  }));
}

void hexists(execution& run, arguments_view arguments, reply_builder& reply) {
  reply.integer(find_field(run.read(arguments[0], hash_kind), arguments[1]).has_value());
}

void hstrlen(execution& run, arguments_view arguments, reply_builder& reply) {
  reply.integer(std::ssize(find_field(run.read(arguments[0], hash_kind), arguments[1]).value_or("")));
}

template <bool WithNames, bool WithValues>
void list_fields(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto& table = run.read(arguments[0], hash_kind);
  if (WithNames == WithValues)
    reply.map(fields_of(table).size());
  else
    reply.array(fields_of(table).size());
  for (const auto element : fields_of(table).all()) {
    const auto [name, value] = field_in(table, element);
    if (WithNames) run.emit(reply, name);
    if (WithValues) run.emit(reply, value);
  }
}

void hincrby(execution& run, arguments_view arguments, reply_builder& reply) {
  auto sum = integer_in(arguments[2]);
  const auto old = find_field(run.look(arguments[0], hash_kind), arguments[1]).value_or("0");
  if (__builtin_add_overflow(sum, integer_in(old, "ERR hash value is not an integer"), &sum))
    fail("ERR increment or decrement would overflow");
  const auto text = std::to_string(sum);
  put_fields_of(run, arguments[0], std::array<std::string_view, 2>{arguments[1], text}, "hincrby");
  reply.integer(sum);
}

void hincrbyfloat(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto increment = long_double_in(arguments[2]);
  if (std::isinf(increment)) fail("ERR value is NaN or Infinity");
  const auto old = find_field(run.look(arguments[0], hash_kind), arguments[1]).value_or("0");
  const auto text = sum_text(long_double_in(old, "ERR hash value is not a float") + increment, run.walked);
  run.emit(reply, text);
  put_fields_of(run, arguments[0], std::array<std::string_view, 2>{arguments[1], text}, "hincrbyfloat");
}

}  // namespace

command_rows hash_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"hset",         id{85},  write, -4, 1, 1, 1, true, false, "Sets fields and counts the new ones", v3 | on_hashes | fast, hset, nullptr, "RW update"},
    {"hmset",        id{86},  write, -4, 1, 1, 1, true, false, "Sets fields", v3 | on_hashes | fast, hmset, nullptr, "RW update"},
    {"hsetnx",       id{87},  write, 4,  1, 1, 1, true, false, "Sets a field that does not exist", v3 | on_hashes | fast, hsetnx, nullptr, "RW insert"},
    {"hget",         id{88},  read,  3,  1, 1, 1, false, true, "Returns the value of a field", v3 | on_hashes | fast, hget, nullptr, "RO access"},
    {"hmget",        id{89},  read,  -3, 1, 1, 1, false, true, "Returns the values of fields", v3 | on_hashes | fast, hmget, nullptr, "RO access"},
    {"hdel",         id{90},  write, -3, 1, 1, 1, false, false, "Deletes fields", v3 | on_hashes | fast, hdel, nullptr, "RW delete"},
    {"hexists",      id{91},  read,  3,  1, 1, 1, false, false, "Reports whether a field exists", v3 | on_hashes | fast, hexists, nullptr, "RO"},
    {"hstrlen",      id{92},  read,  3,  1, 1, 1, false, false, "Returns the length of the value of a field", v3 | on_hashes | fast, hstrlen, nullptr, "RO"},
    {"hlen",         id{93},  read,  2,  1, 1, 1, false, false, "Counts the fields", v3 | on_hashes | fast, count_members<hash_kind>, nullptr, "RO"},
    {"hkeys",        id{94},  read,  2,  1, 1, 1, false, true, "Returns the names of all fields", v3 | on_hashes, list_fields<true, false>, nullptr, "RO access"},
    {"hvals",        id{95},  read,  2,  1, 1, 1, false, true, "Returns the values of all fields", v3 | on_hashes, list_fields<false, true>, nullptr, "RO access"},
    {"hgetall",      id{96},  read,  2,  1, 1, 1, false, true, "Returns all fields with their values", v3 | on_hashes, list_fields<true, true>, nullptr, "RO access"},
    {"hincrby",      id{97},  write, 4,  1, 1, 1, true, true, "Adds to the integer value of a field", v3 | on_hashes | fast, hincrby, nullptr, "RW access update"},
    {"hincrbyfloat", id{98},  write, 4,  1, 1, 1, true, true, "Adds to the decimal value of a field", v3 | on_hashes | fast, hincrbyfloat, nullptr, "RW access update"},
    {"hrandfield",   id{99},  read,  -2, 1, 1, 1, false, true, "Returns random fields", v3 | on_hashes | lengthy, random_members<hash_kind>, nullptr, "RO access"},
    {"hscan",        id{100}, read,  -3, 1, 1, 1, false, true, "Returns the fields page by page", v3 | on_hashes, scan_members<hash_kind>, nullptr, "RO access"},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
