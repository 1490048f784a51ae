// SPDX-License-Identifier: BSD-3-Clause
// These commands treat strings as numbers.
#include <limits>

#include "execution.hpp"
#include "floats.hpp"
#include "rows.hpp"

namespace bulwark::kv {

namespace {

void add_integer(execution& run, std::string_view key, std::int64_t difference, reply_builder& reply) {
  const auto* old = as_string(run.look(key));
  auto number = old ? to_integer(old->value()) : 0;
  if (!number) return reply.error(not_an_integer);
  if (__builtin_add_overflow(*number, difference, &*number))
    return reply.error("ERR increment or decrement would overflow");
  run.keys().put(key, std::to_string(*number), old ? old->deadline() : 0);
  run.notify('$', "incrby", key);
  reply.integer(*number);
}

template <int Sign>
void add_one(execution& run, arguments_view arguments, reply_builder& reply) {
  add_integer(run, arguments[0], Sign, reply);
}

template <int Sign>
void add_argument(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto difference = to_integer(arguments[1]);
  if (!difference) return reply.error(not_an_integer);
  if (Sign < 0 && *difference == std::numeric_limits<std::int64_t>::min())
    return reply.error("ERR decrement would overflow");
  add_integer(run, arguments[0], Sign * *difference, reply);
}

void add_float(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto* old = run.look(arguments[0]);
  const auto number = as_string(old) ? long_double_in(old->value()) : 0;
  const auto text = sum_text(number + long_double_in(arguments[1]), run.walked);
  run.keys().put(arguments[0], text, old ? old->deadline() : 0);
  run.notify('$', "incrbyfloat", arguments[0]);
  reply.bulk(text);
}

}  // namespace

command_rows number_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"incr",        id::incr,   write, 2, 1, 1, 1, true, false, "Adds one to the integer value of a key", on_strings | fast, add_one<1>},
      {"decr",        id::decr,   write, 2, 1, 1, 1, true, false, "Subtracts one from the integer value of a key", on_strings | fast, add_one<-1>},
      {"incrby",      id::incrby, write, 3, 1, 1, 1, true, false, "Adds to the integer value of a key", on_strings | fast, add_argument<1>},
      {"decrby",      id::decrby, write, 3, 1, 1, 1, true, false, "Subtracts from the integer value of a key", on_strings | fast, add_argument<-1>},
      {"incrbyfloat", id{43},     write, 3, 1, 1, 1, true, true,  "Adds to the decimal value of a key", extended | on_strings | fast, add_float},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
