// SPDX-License-Identifier: BSD-3-Clause
// These commands work on keys of any type.
#include <algorithm>
#include <charconv>
#include <vector>

#include "databases.hpp"
#include "eviction.hpp"
#include "rows.hpp"
#include "src/types/value_types.hpp"

namespace bulwark::kv {

namespace {

/// SCAN limits COUNT to this many keys.
constexpr std::int64_t page_keys_max = 16'384;

std::string_view type_of(const record* found) { return found ? type_for(found->kind()).name : "none"; }

void del(execution& run, arguments_view names, reply_builder& reply) {
  reply.integer(std::ranges::count_if(names, [&](auto name) { return run.remove(name); }));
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
  const auto& keys = run.all_keys();
  reply.integer(static_cast<std::int64_t>(keys.size() - keys.ended(run.now)));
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
    charge_generated_bytes(run, found->value().size());
    copy_value(run, *found, arguments[1]);
    run.keys().erase(arguments[0]);
    run.notify('g', "rename_from", arguments[0]);
    run.notify('g', "rename_to", arguments[1]);
  }
  if (Replaces) {
    reply.status("OK");
  } else {
    reply.integer(moves);
  }
}

void copy_key(execution& run, arguments_view arguments, reply_builder& reply) {
  bool replaces = false;
  auto target = run.database;
  for (std::size_t at = 2; at < arguments.size(); ++at) {
    if (equal_ignoring_case(arguments[at], "replace"))
      replaces = true;
    else if (!equal_ignoring_case(arguments[at], "db") || ++at == arguments.size())
      return reply.error(syntax_error);
    else
      target = database_in(run, integer_in(arguments[at]));
  }
  if (arguments[0] == arguments[1] && target == run.database) return reply.error(same_objects);
  const auto* found = run.look(arguments[0]);
  const database_scope scope{run, target};
  if (!found || (!replaces && run.look(arguments[1]))) return reply.integer(0);
  if (!admits_generated_bytes(run, found->value_bytes(), run.stored_bytes(arguments[1])))
    return reply.error(out_of_memory);
  copy_value(run, *found, arguments[1]);
  run.notify('g', "copy_to", arguments[1]);
  reply.integer(1);
}

template <bool All>
void flush(execution& run, arguments_view arguments, reply_builder& reply) {
  if (!is_flush_mode(arguments)) return reply.error(syntax_error);
  run.state.for_each_database([&](std::uint8_t database, const keyspace&) {
    if (All || database == run.database) run.changes->writable_database(database).clear();
  });
  reply.status("OK");
}

void reply_names(execution& run, const std::vector<const record*>& found, std::size_t from,
                 reply_builder& reply) {
  reply.array(found.size());
  for (const auto* item : found) {
    reply.bulk(item->key());
    if (run.refuses_reply(reply, from, "use SCAN with a lower COUNT")) return;
  }
}

/// Also charges the calling script for the worst case of the match.
bool is_matching_key(execution& run, std::string_view pattern, const record& item) {
  run.traverse(pattern.size() * item.key().size() / 256);
  return !item.has_ended(run.now) && matches(pattern, item.key());
}

void list_keys(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto pattern = arguments[0];
  const auto prefix = pattern.substr(0, pattern.find_first_of("*?[\\"));
  std::vector<const record*> found;
  run.all_keys().each_from(prefix, [&](const record& item) {
    run.traverse(1);
    if (is_matching_key(run, pattern, item)) found.push_back(&item);
    return item.key().starts_with(prefix);
  });
  reply_names(run, found, reply.size(), reply);
}

void scan(execution& run, arguments_view arguments, reply_builder& reply) {
  auto cursor = cursor_in(arguments[0]);
  std::string_view pattern = "*", wanted_type;
  std::optional<std::int64_t> count = 10;
  for (std::size_t at = 1; at < arguments.size(); at += 2) {
    const auto option = at + 1 < arguments.size() ? lowered(arguments[at]) : "";
    if (option != "match" && option != "type" && option != "count") return reply.error(syntax_error);
    if (option == "match") pattern = arguments[at + 1];
    if (option == "type") wanted_type = arguments[at + 1];
    if (option == "count" && !(count = to_integer(arguments[at + 1]))) return reply.error(not_an_integer);
    if (*count < 1) return reply.error(syntax_error);
  }
  std::vector<const record*> found;
  cursor = run.all_keys().scan(cursor, static_cast<std::size_t>(std::min(*count, page_keys_max)), found);
  run.traverse(found.size());
  std::erase_if(found, [&](const record* item) {
    return !is_matching_key(run, pattern, *item) ||
           (!wanted_type.empty() && !equal_ignoring_case(wanted_type, type_of(item)));
  });
  const auto from = reply.size();
  reply.array(2);
  reply.bulk(std::to_string(cursor));
  reply_names(run, found, from, reply);
}

void random_key(execution& run, arguments_view, reply_builder& reply) {
  const auto& keys = run.all_keys();
  if (keys.size() == keys.ended(run.now)) return reply.null();
  std::vector<const record*> found;
  for (auto cursor = run.dice() % keyspace::cursor_end; found.empty();) {
    cursor = keys.scan(cursor, 16, found);
    run.traverse(found.size());
    std::erase_if(found, [&](const record* item) { return item->has_ended(run.now); });
  }
  reply.bulk(found[run.dice.below(found.size())]->key());
}

/// Replies with the encoding that Redis would use for the value.
void encoding(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto* found = run.read(arguments[0]);
  if (!found) return reply.null();
  if (to_integer(found->value())) return reply.bulk("int");
  const bool is_small = found->elements() ? found->elements()->index.empty() : found->value().size() <= 44;
  reply.bulk(is_small ? type_for(found->kind()).small_encoding : type_for(found->kind()).large_encoding);
}

void references(execution& run, arguments_view arguments, reply_builder& reply) {
  if (run.read(arguments[0])) {
    reply.integer(1);
  } else {
    reply.null();
  }
}

void untracked(execution& run, arguments_view arguments, reply_builder& reply) {
  if (run.read(arguments[0])) {
    reply.error("ERR reads leave no trace: neither idle time nor access frequency is tracked");
  } else {
    reply.null();
  }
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
      static_cast<std::int64_t>(found->key().size() + found->value_bytes() + keyspace::overhead_bytes));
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
      {"type",      id{46},       read,  2,  1, 1, 1,  false, false, "Returns the type of the value of a key", extended | on_keys | fast | blind, type},
      {"rename",    id{47},       write, 3,  1, 2, 1,  false, false, "Renames a key", extended | on_keys, rename_key<true>},
      {"renamenx",  id{48},       write, 3,  1, 2, 1,  false, false, "Renames a key if the new name does not exist", extended | on_keys | fast, rename_key<false>},
      {"copy",      id{49},       write, -3, 1, 2, 1,  true,  false, "Copies a key", extended | on_keys, copy_key},
      {"flushdb",   id{50},       write, -1, 0, 0, 0,  false, false, "Deletes the keys of the selected database", extended | on_keys | dangerous | lengthy, flush<false>},
      {"flushall",  id{51},       write, -1, 0, 0, 0,  false, false, "Deletes all keys", extended | on_keys | dangerous | lengthy, flush<true>},
      {"keys",      id{52},       read,  2,  0, 0, 0,  false, true,  "Returns all keys that match a pattern", extended | on_keys | dangerous | lengthy, list_keys},
      {"scan",      id{53},       read,  -2, 0, 0, 0,  false, true,  "Returns the keys page by page", extended | on_keys | lengthy, scan},
      {"randomkey", id{54},       read,  1,  0, 0, 0,  false, true,  "Returns a random key", extended | on_keys, random_key},
      {"object",          other,  local, -2, 0, 0, 0,  false, false, "Inspects how a key is stored", container},
      {"object|encoding", id{55}, read,  3,  2, 2, 1,  false, false, "Returns the encoding that Redis would use for a value", extended | on_keys | blind, encoding},
      {"object|refcount", id{56}, read,  3,  2, 2, 1,  false, false, "Returns 1, as no value is shared", extended | on_keys | blind, references},
      {"object|idletime", id{57}, read,  3,  2, 2, 1,  false, false, "Returns an error, as idle time is not tracked", extended | on_keys | blind, untracked},
      {"object|freq",     id{58}, read,  3,  2, 2, 1,  false, false, "Returns an error, as access frequency is not tracked", extended | on_keys | blind, untracked},
      {"memory",          other,  local, -2, 0, 0, 0,  false, false, "Reports memory usage", container},
      {"memory|usage",    id{59}, read,  -3, 2, 2, 1,  false, false, "Returns the memory usage of a key in bytes", extended | on_keys | blind, memory_usage},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
