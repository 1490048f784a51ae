// SPDX-License-Identifier: BSD-3-Clause
// Keys, whatever they hold.
#include <algorithm>
#include <charconv>
#include <vector>

#include "eviction.hpp"
#include "rows.hpp"

namespace bulwark::kv {

namespace {

/// A page of a scan, whatever COUNT says.
constexpr std::int64_t page_keys_max = 16'384;

std::string_view type_of(const record* found) {
  if (found) switch (found->kind()) {
      case value_kind::string: return "string";
    }
  return "none";
}

void del(execution& run, arguments_view names, reply_builder& reply) {
  reply.integer(
      std::ranges::count_if(names, [&](auto name) { return run.look(name) && run.keys().erase(name); }));
}

void exists(execution& run, arguments_view names, reply_builder& reply) {
  reply.integer(std::ranges::count_if(names, [&](auto name) { return run.read(name) != nullptr; }));
}

void revision(execution& run, arguments_view names, reply_builder& reply) {
  reply.array(names.size());
  for (const auto name : names) {
    const auto* found = run.look(name);
    reply.integer(found != nullptr ? static_cast<std::int64_t>(found->revision()) : 0);
  }
}

void dbsize(execution& run, arguments_view, reply_builder& reply) {
  const auto& all = run.all_keys();
  reply.integer(static_cast<std::int64_t>(all.size() - all.ended(run.now)));
}

void type(execution& run, arguments_view arguments, reply_builder& reply) {
  reply.status(type_of(run.read(arguments[0])));
}

template <bool Replaces>
void rename_key(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto* found = run.look(arguments[0]);
  if (!found) return reply.error("ERR no such key");
  const bool moves = arguments[0] != arguments[1] && (Replaces || !run.look(arguments[1]));
  if (moves) {
    count_bytes_made(run, found->value().size());
    run.keys().put(arguments[1], found->value(), found->deadline());
    run.keys().erase(arguments[0]);
  }
  Replaces ? reply.status("OK") : reply.integer(moves);
}

void copy_key(execution& run, arguments_view arguments, reply_builder& reply) {
  bool replaces = false;
  for (std::size_t at = 2; at < arguments.size(); ++at) {
    if (equal_ignoring_case(arguments[at], "replace"))
      replaces = true;
    else if (!equal_ignoring_case(arguments[at], "db") || ++at == arguments.size())
      return reply.error(syntax_error);
    else if (arguments[at] != "0")
      return reply.error(to_integer(arguments[at]) ? "ERR DB index is out of range" : not_an_integer);
  }
  if (arguments[0] == arguments[1]) return reply.error("ERR source and destination objects are the same");
  const auto* found = run.look(arguments[0]);
  const bool copies = found && (replaces || !run.look(arguments[1]));
  if (copies && !admits_bytes_made(run, found->value().size())) return reply.error(out_of_memory);
  if (copies) run.keys().put(arguments[1], found->value(), found->deadline());
  reply.integer(copies);
}

void flush(execution& run, arguments_view arguments, reply_builder& reply) {
  if (!is_flush_mode(arguments)) return reply.error(syntax_error);
  run.keys().clear();
  reply.status("OK");
}

void reply_names(execution& run, const std::vector<const record*>& found, std::size_t from,
                 reply_builder& reply) {
  reply.array(found.size());
  for (const auto* one : found) {
    reply.bulk(one->key());
    if (run.refuses_reply(reply, from, "use SCAN with a lower COUNT")) return;
  }
}

/// Counts what that may cost, for a script.
bool is_named(execution& run, std::string_view pattern, const record& one) {
  run.walked += pattern.size() * one.key().size() / 256;
  return !one.has_ended(run.now) && matches(pattern, one.key());
}

void list_keys(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto pattern = arguments[0];
  const auto beginning = pattern.substr(0, pattern.find_first_of("*?[\\"));
  std::vector<const record*> found;
  run.all_keys().each_from(beginning, [&](const record& one) {
    ++run.walked;
    if (is_named(run, pattern, one)) found.push_back(&one);
    return one.key().starts_with(beginning);
  });
  reply_names(run, found, reply.size(), reply);
}

void scan(execution& run, arguments_view arguments, reply_builder& reply) {
  std::uint64_t cursor = 0;
  const auto* const end = arguments[0].data() + arguments[0].size();
  if (const auto read = std::from_chars(arguments[0].data(), end, cursor);
      read.ec != std::errc{} || read.ptr != end)
    return reply.error("ERR invalid cursor");
  std::string_view pattern = "*", wanted_type;
  std::optional<std::int64_t> count = 10;
  for (std::size_t at = 1; at < arguments.size(); at += 2) {
    const auto option = at + 1 < arguments.size() ? lowered(arguments[at]) : "";
    if (option != "match" && option != "type" && option != "count") return reply.error(syntax_error);
    if (option != "count") (option == "match" ? pattern : wanted_type) = arguments[at + 1];
    if (option == "count" && !(count = to_integer(arguments[at + 1]))) return reply.error(not_an_integer);
    if (*count < 1) return reply.error(syntax_error);
  }
  std::vector<const record*> found;
  cursor = run.all_keys().scan(cursor, static_cast<std::size_t>(std::min(*count, page_keys_max)), found);
  run.walked += found.size();
  std::erase_if(found, [&](const record* one) {
    return !is_named(run, pattern, *one) ||
           (!wanted_type.empty() && !equal_ignoring_case(wanted_type, type_of(one)));
  });
  const auto from = reply.size();
  reply.array(2);
  reply.bulk(std::to_string(cursor));
  reply_names(run, found, from, reply);
}

void random_key(execution& run, arguments_view, reply_builder& reply) {
  const auto& all = run.all_keys();
  if (all.size() == all.ended(run.now)) return reply.null();
  std::vector<const record*> found;
  for (auto cursor = run.dice() % keyspace::cursor_end; found.empty();) {
    cursor = all.scan(cursor, 16, found);
    run.walked += found.size();
    std::erase_if(found, [&](const record* one) { return one->has_ended(run.now); });
  }
  reply.bulk(found[run.dice.below(found.size())]->key());
}

/// What Redis would call it.
void encoding(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto* found = run.read(arguments[0]);
  if (!found) return reply.null();
  reply.bulk(to_integer(found->value()) ? "int" : found->value().size() <= 44 ? "embstr" : "raw");
}

void references(execution& run, arguments_view arguments, reply_builder& reply) {
  run.read(arguments[0]) ? reply.integer(1) : reply.null();
}

void untracked(execution& run, arguments_view arguments, reply_builder& reply) {
  run.read(arguments[0])
      ? reply.error("ERR reads leave no trace: neither idle time nor access frequency is tracked")
      : reply.null();
}

void memory_usage(execution& run, arguments_view arguments, reply_builder& reply) {
  for (std::size_t at = 1; at < arguments.size(); at += 2) {
    if (!equal_ignoring_case(arguments[at], "samples") || at + 1 == arguments.size())
      return reply.error(syntax_error);
    const auto count = to_integer(arguments[at + 1]);
    if (!count || *count < 0) return reply.error(count ? syntax_error : not_an_integer);
  }
  const auto* found = run.look(arguments[0]);
  if (!found) return reply.null();
  reply.integer(
      static_cast<std::int64_t>(found->key().size() + found->value().size() + keyspace::overhead_bytes));
}

}  // namespace

command_rows key_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"del",       id::del,      write, -2, 1, -1, 1, false, false, "Deletes keys", on_keys | blind, del},
      {"exists",    id::exists,   read,  -2, 1, -1, 1, false, false, "Counts which of the keys exist", on_keys | fast | blind, exists},
      {"revision",  id::revision, read,  -2, 1, -1, 1, false, true,  "Returns the revisions at which keys were last changed", on_keys | fast | blind, revision},
      {"dbsize",    id::dbsize,   read,  1,  0, 0, 0,  false, false, "Counts the keys", on_keys | fast, dbsize},
      {"unlink",    id{44},       write, -2, 1, -1, 1, false, false, "The same as DEL", extended | on_keys | fast | blind, del},
      {"touch",     id{45},       read,  -2, 1, -1, 1, false, false, "The same as EXISTS", extended | on_keys | fast | blind, exists},
      {"type",      id{46},       read,  2,  1, 1, 1,  false, false, "Tells what kind of value a key has", extended | on_keys | fast | blind, type},
      {"rename",    id{47},       write, 3,  1, 2, 1,  false, false, "Gives a key another name", extended | on_keys, rename_key<true>},
      {"renamenx",  id{48},       write, 3,  1, 2, 1,  false, false, "Gives a key a name that is free", extended | on_keys | fast, rename_key<false>},
      {"copy",      id{49},       write, -3, 1, 2, 1,  true,  false, "Copies a key", extended | on_keys, copy_key},
      {"flushdb",   id{50},       write, -1, 0, 0, 0,  false, false, "Deletes all keys", extended | on_keys | dangerous | lengthy, flush},
      {"flushall",  id{51},       write, -1, 0, 0, 0,  false, false, "Deletes all keys", extended | on_keys | dangerous | lengthy, flush},
      {"keys",      id{52},       read,  2,  0, 0, 0,  false, true,  "Returns all keys that match a pattern", extended | on_keys | dangerous | lengthy, list_keys},
      {"scan",      id{53},       read,  -2, 0, 0, 0,  false, true,  "Returns the keys page by page", extended | on_keys | lengthy, scan},
      {"randomkey", id{54},       read,  1,  0, 0, 0,  false, true,  "Returns any key", extended | on_keys, random_key},
      {"object",          other,  local, -2, 0, 0, 0,  false, false, "Looks at how a key is kept", container},
      {"object|encoding", id{55}, read,  3,  2, 2, 1,  false, false, "Tells what Redis would call the form of a value", extended | on_keys | blind, encoding},
      {"object|refcount", id{56}, read,  3,  2, 2, 1,  false, false, "Returns 1, as no value is shared", extended | on_keys | blind, references},
      {"object|idletime", id{57}, read,  3,  2, 2, 1,  false, false, "Is not tracked", extended | on_keys | blind, untracked},
      {"object|freq",     id{58}, read,  3,  2, 2, 1,  false, false, "Is not tracked", extended | on_keys | blind, untracked},
      {"memory",          other,  local, -2, 0, 0, 0,  false, false, "Looks at memory", container},
      {"memory|usage",    id{59}, read,  -3, 2, 2, 1,  false, false, "Returns the bytes that a key counts", extended | on_keys | blind, memory_usage},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
