// SPDX-License-Identifier: BSD-3-Clause
// These commands read and write whole strings.
#include <algorithm>

#include "rows.hpp"
#include "set_options.hpp"
#include "time_to_live.hpp"

namespace bulwark::kv {

namespace {

/// The options of SET or GETEX.
struct set_options {
  bool if_absent = false, if_present = false, returns_old = false;
  bool has_ttl_flag = false;  ///< KEEPTTL was given to SET, or PERSIST to GETEX.
  std::optional<time_unit> unit{};
  std::string_view amount{};
  bool has_unknown = false;
  bool has_conflict = false;

  [[nodiscard]] bool is_invalid() const {
    return has_unknown || has_conflict || (if_absent && if_present) || (has_ttl_flag && unit);
  }
};

/// Stops at the first unknown option.
set_options read_set_options(arguments_view words, bool is_set_command) {
  set_options options;
  for (std::size_t at = 0; at < words.size() && !options.has_unknown; ++at) {
    const auto word_is = [&](std::string_view name) { return equal_ignoring_case(words[at], name); };
    if (const auto unit = time_unit_named(words[at])) {
      options.has_conflict |= ++at == words.size() || (options.unit && options.unit != unit);
      options.unit = unit;
      options.amount = words[std::min(at, words.size() - 1)];
    } else if (word_is(is_set_command ? "keepttl" : "persist")) {
      options.has_ttl_flag = true;
    } else if (is_set_command && word_is("nx")) {
      options.if_absent = true;
    } else if (is_set_command && word_is("xx")) {
      options.if_present = true;
    } else if (is_set_command && word_is("get")) {
      options.returns_old = true;
    } else {
      options.has_unknown = true;
    }
  }
  return options;
}

void put_string(execution& run, std::string_view key, std::string_view value, std::int64_t deadline = 0) {
  run.keys().put(key, value, deadline);
  run.notify('$', "set", key);
}

void put_until(execution& run, std::string_view key, std::string_view value, std::int64_t deadline) {
  if (deadline <= run.now) {
    run.remove(key);
    return;
  }
  put_string(run, key, value, deadline);
  run.notify('g', "expire", key);
}

void set(execution& run, arguments_view arguments, reply_builder& reply) {
  if (arguments.size() == 2) {
    put_string(run, arguments[0], arguments[1]);
    return reply.status("OK");
  }
  const auto options = read_set_options(arguments.subspan(2), true);
  // Release 0.1.0 rejected such an entry, so a replay must reject it too.
  if (options.unit && !run.header.is_extended)
    return reply.error("ERR SET with an expiry (EX, PX, EXAT, PXAT) is not supported yet");
  if (options.is_invalid()) return reply.error(syntax_error);
  std::optional<std::int64_t> deadline;
  if (options.unit && !(deadline = read_deadline(run, options.amount, *options.unit, true, "set", reply)))
    return;
  const auto* old = run.look(arguments[0]);
  const bool writes = old != nullptr ? !options.if_absent : !options.if_present;
  if (options.returns_old) {
    reply_value(old, reply);
  } else if (writes) {
    reply.status("OK");
  } else {
    reply.null();
  }
  if (writes && deadline) return put_until(run, arguments[0], arguments[1], *deadline);
  if (writes) put_string(run, arguments[0], arguments[1], options.has_ttl_flag && old ? old->deadline() : 0);
}

template <std::int64_t Ms>
void setex(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto deadline =
      read_deadline(run, arguments[1], {Ms, false}, true, Ms == 1 ? "psetex" : "setex", reply);
  if (!deadline) return;
  put_until(run, arguments[0], arguments[2], *deadline);
  reply.status("OK");
}

void get(execution& run, arguments_view arguments, reply_builder& reply) {
  reply_value(run.read(arguments[0]), reply);
}

void getex(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto options = read_set_options(arguments.subspan(1), false);
  if (options.is_invalid()) return reply.error(syntax_error);
  const auto* found = as_string(run.read(arguments[0]));
  if (!found) return reply.null();
  std::optional<std::int64_t> deadline;
  if (options.unit && !(deadline = read_deadline(run, options.amount, *options.unit, true, "getex", reply)))
    return;
  reply.bulk(found->value());
  if (deadline)
    expire_at(run, arguments[0], *deadline);
  else if (options.has_ttl_flag && found->deadline() != 0)
    remove_deadline(run, arguments[0]);
}

void getset(execution& run, arguments_view arguments, reply_builder& reply) {
  reply_value(run.read(arguments[0]), reply);
  put_string(run, arguments[0], arguments[1]);
}

void getdel(execution& run, arguments_view arguments, reply_builder& reply) {
  reply_value(run.read(arguments[0]), reply);
  run.remove(arguments[0]);
}

void mget(execution& run, arguments_view names, reply_builder& reply) {
  std::size_t bytes = 0;
  for (const auto name : names)
    if (const auto* found = run.look(name)) bytes += found->value().size();
  if (bytes > run.reply_bytes_max)
    return reply.error(run.limit_error("ERR reply of " + std::to_string(bytes) + " bytes exceeds " +
                                       std::to_string(run.reply_bytes_max) +
                                       " bytes: ask for fewer keys at once"));
  reply.array(names.size());
  for (const auto name : names) {
    const auto* found = run.read(name);
    reply_value(found && !found->elements() ? found : nullptr, reply);
  }
}

void put_pairs(execution& run, arguments_view pairs) {
  for (std::size_t at = 0; at + 1 < pairs.size(); at += 2) put_string(run, pairs[at], pairs[at + 1]);
}

void mset(execution& run, arguments_view pairs, reply_builder& reply) {
  put_pairs(run, pairs);
  reply.status("OK");
}

void msetnx(execution& run, arguments_view pairs, reply_builder& reply) {
  for (std::size_t at = 0; at < pairs.size(); at += 2)
    if (run.look(pairs[at])) return reply.integer(0);
  put_pairs(run, pairs);
  reply.integer(1);
}

void cas(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto* old = run.look(arguments[0]);
  const bool equal = as_string(old) && old->value() == arguments[1];
  if (equal) put_string(run, arguments[0], arguments[2], old->deadline());
  reply.integer(equal);
}

}  // namespace

batch_version version_for(const command_spec& spec, arguments_view arguments) {
  if (spec.has(trait::typed) || (spec.id == command_id::select && arguments[0] != "0"))
    return batch_version::typed;
  const bool is_extended = spec.has(trait::extended) || spec.kind == command_kind::local ||
                           (spec.id == command_id::set && read_set_options(arguments.subspan(2), true).unit);
  return is_extended ? batch_version::extended : batch_version::plain;
}

bool has_unknown_option(const command_spec& spec, arguments_view arguments) {
  if (spec.run == set) return read_set_options(arguments.subspan(2), true).has_unknown;
  return spec.run == getex && read_set_options(arguments.subspan(1), false).has_unknown;
}

bool may_return_values(const command_spec& spec, arguments_view arguments) {
  if (spec.run == set) return read_set_options(arguments.subspan(2), true).returns_old;
  return spec.returns_values || spec.has(trait::scripting);  // Script errors quote the code.
}

command_rows string_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"get",    id::get,    read,  2,  1, 1, 1,  false, true,  "Returns the value of a key", on_strings | fast, get},
      {"set",    id::set,    write, -3, 1, 1, 1,  true,  true,  "Sets a key", on_strings | blind, set},
      {"setnx",  id::setnx,  write, 3,  1, 1, 1,  true,  false, "Sets a key that does not exist", on_strings | fast | blind, msetnx},
      {"getset", id::getset, write, 3,  1, 1, 1,  true,  true,  "Sets a key and returns its old value", on_strings | fast, getset},
      {"getdel", id::getdel, write, 2,  1, 1, 1,  false, true,  "Returns the value of a key and deletes it", on_strings | fast, getdel},
      {"mget",   id::mget,   read,  -2, 1, -1, 1, false, true,  "Returns the values of keys", on_strings | fast, mget},
      {"mset",   id::mset,   write, -3, 1, -1, 2, true,  false, "Sets several keys atomically", on_strings | blind, mset},
      {"cas",    id::cas,    write, 4,  1, 1, 1,  true,  false, "Sets a key if it has the expected value", on_strings | fast, cas},
      {"setex",  id{34},     write, 4,  1, 1, 1,  true,  false, "Sets a key with a time to live in seconds", extended | on_strings | blind, setex<1000>},
      {"psetex", id{35},     write, 4,  1, 1, 1,  true,  false, "Sets a key with a time to live in milliseconds", extended | on_strings | blind, setex<1>},
      {"getex",  id{36},     write, -2, 1, 1, 1,  false, true,  "Returns the value of a key and changes its expiry", extended | on_strings | fast, getex},
      {"msetnx", id{37},     write, -3, 1, -1, 2, true,  false, "Sets keys if none of them exists", extended | on_strings | blind, msetnx},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
