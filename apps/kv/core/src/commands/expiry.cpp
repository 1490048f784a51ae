// SPDX-License-Identifier: BSD-3-Clause
// These commands set and read the expiry times of keys.
#include <algorithm>
#include <limits>

#include "eviction.hpp"
#include "rows.hpp"
#include "time_to_live.hpp"

namespace bulwark::kv {

namespace {

/// Erasing this many keys takes a few milliseconds.
constexpr std::size_t erased_per_tick = 4096;

constexpr time_unit in_seconds{1000, false}, in_ms{1, false}, at_seconds{1000, true}, at_ms{1, true};

struct expire_conditions {
  bool if_none = false, if_any = false, if_later = false, if_earlier = false;

  [[nodiscard]] bool allow(std::int64_t before, std::int64_t wanted) const {
    if (before == 0) return !if_any && !if_later;
    return !if_none && (!if_later || wanted > before) && (!if_earlier || wanted < before);
  }
};

/// Returns an error message, or an empty string on success.
std::string read_conditions(arguments_view words, expire_conditions& into) {
  for (const auto word : words) {
    const auto name = lowered(word);
    if (name == "nx") {
      into.if_none = true;
    } else if (name == "xx") {
      into.if_any = true;
    } else if (name == "gt") {
      into.if_later = true;
    } else if (name == "lt") {
      into.if_earlier = true;
    } else {
      return "ERR Unsupported option " + quotable(word);
    }
  }
  if (into.if_none && (into.if_any || into.if_later || into.if_earlier))
    return "ERR NX and XX, GT or LT options at the same time are not compatible";
  return into.if_later && into.if_earlier ? "ERR GT and LT options at the same time are not compatible" : "";
}

constexpr const char* expire_command_name(time_unit unit) {
  if (unit == in_seconds) return "expire";
  if (unit == in_ms) return "pexpire";
  return unit == at_ms ? "pexpireat" : "expireat";
}

template <time_unit Unit>
void expire(execution& run, arguments_view arguments, reply_builder& reply) {
  constexpr auto name = expire_command_name(Unit);
  expire_conditions conditions;
  if (const auto fault = read_conditions(arguments.subspan(2), conditions); !fault.empty())
    return reply.error(fault);
  const auto deadline = read_deadline(run, arguments[1], Unit, false, name, reply);
  if (!deadline) return;
  const auto* found = run.look(arguments[0]);
  const bool is_set = found && conditions.allow(found->deadline(), *deadline);
  if (is_set) expire_at(run, arguments[0], *deadline);
  reply.integer(is_set);
}

template <time_unit Unit>
void time_left(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto* found = run.read(arguments[0]);
  if (!found || found->deadline() == 0) return reply.integer(found ? -1 : -2);
  const auto ms =
      Unit.is_since_1970 ? run.state.clock.to_wall(found->deadline()) : found->deadline() - run.estimated_now;
  reply.integer(ms / Unit.ms + (2 * (ms % Unit.ms) >= Unit.ms ? 1 : 0));
}

void persist(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto* found = run.look(arguments[0]);
  const bool had_deadline = found && found->deadline() != 0;
  if (had_deadline) remove_deadline(run, arguments[0]);
  reply.integer(had_deadline);
}

void time_of_day(execution& run, arguments_view, reply_builder& reply) {
  const auto ms = run.state.clock.to_wall(run.estimated_now);
  reply.array(2);
  reply.bulk(std::to_string(ms / 1000));
  reply.bulk(std::to_string(ms % 1000 * 1000));
}

void run_tick(execution& run, arguments_view, reply_builder& reply) {
  erase_expired(run, erased_per_tick);
  reply.status("OK");
}

}  // namespace

std::optional<time_unit> time_unit_named(std::string_view word) {
  for (const auto& [name, unit] :
       {std::pair{"ex", in_seconds}, {"px", in_ms}, {"exat", at_seconds}, {"pxat", at_ms}})
    if (equal_ignoring_case(word, name)) return unit;
  return std::nullopt;
}

std::optional<std::int64_t> read_deadline(const execution& run, std::string_view amount, time_unit unit,
                                          bool must_be_positive, std::string_view command,
                                          reply_builder& reply) {
  const auto number = to_integer(amount);
  if (!number) {
    reply.error(not_an_integer);
    return std::nullopt;
  }
  std::int64_t wall = 0;
  if ((must_be_positive && *number <= 0) || __builtin_mul_overflow(*number, unit.ms, &wall) ||
      __builtin_add_overflow(wall, unit.is_since_1970 ? 0 : run.state.clock.to_wall(run.now), &wall)) {
    reply.error("ERR invalid expire time in '" + std::string{command} + "' command");
    return std::nullopt;
  }
  return run.state.clock.from_wall(wall);
}

void expire_at(execution& run, std::string_view key, std::int64_t deadline) {
  if (deadline <= run.now) {
    run.remove(key);
    return;
  }
  run.keys().set_deadline(key, deadline);
  run.notify('g', "expire", key);
}

void remove_deadline(execution& run, std::string_view key) {
  run.keys().set_deadline(key, 0);
  run.notify('g', "persist", key);
}

command_rows expiry_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"tick",        id::tick, write, 2, 0, 0, 0, false, false, "Advances the log time", extended | hidden, run_tick},
      {"expire",      id{24}, write, -3, 1, 1, 1, false, false, "Sets the time to live of a key in seconds", extended | on_keys | fast | blind, expire<in_seconds>},
      {"pexpire",     id{25}, write, -3, 1, 1, 1, false, false, "Sets the time to live of a key in milliseconds", extended | on_keys | fast | blind, expire<in_ms>},
      {"expireat",    id{26}, write, -3, 1, 1, 1, false, false, "Sets the expiry of a key to a Unix time", extended | on_keys | fast | blind, expire<at_seconds>},
      {"pexpireat",   id{27}, write, -3, 1, 1, 1, false, false, "Sets the expiry of a key to a Unix time in milliseconds", extended | on_keys | fast | blind, expire<at_ms>},
      {"ttl",         id{28}, read,  2,  1, 1, 1, false, false, "Returns the time to live of a key in seconds", extended | on_keys | fast, time_left<in_seconds>},
      {"pttl",        id{29}, read,  2,  1, 1, 1, false, false, "Returns the time to live of a key in milliseconds", extended | on_keys | fast, time_left<in_ms>},
      {"expiretime",  id{30}, read,  2,  1, 1, 1, false, false, "Returns the Unix time at which a key expires", extended | on_keys | fast, time_left<at_seconds>},
      {"pexpiretime", id{31}, read,  2,  1, 1, 1, false, false, "Returns the Unix time in milliseconds at which a key expires", extended | on_keys | fast, time_left<at_ms>},
      {"persist",     id{32}, write, 2,  1, 1, 1, false, false, "Removes the expiry of a key", extended | on_keys | fast | blind, persist},
      {"time",        id{33}, read,  1,  0, 0, 0, false, false, "Returns the current time of the clock by which keys expire", extended | fast, time_of_day},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
