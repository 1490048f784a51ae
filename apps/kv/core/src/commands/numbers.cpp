// SPDX-License-Identifier: BSD-3-Clause
// These commands treat strings as numbers.
#include <charconv>
#include <cmath>
#include <limits>

#include "execution.hpp"
#include "rows.hpp"

namespace bulwark::kv {

namespace {

void add_integer(execution& run, std::string_view key, std::int64_t difference, reply_builder& reply) {
  const auto* old = run.look(key);
  auto number = old ? to_integer(old->value()) : 0;
  if (!number) return reply.error(not_an_integer);
  if (__builtin_add_overflow(*number, difference, &*number))
    return reply.error("ERR increment or decrement would overflow");
  run.keys().put(key, std::to_string(*number), old ? old->deadline() : 0);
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

constexpr std::size_t float_digits_max = 5 * std::size_t{1024};

/// Uses the same precision as Redis. Otherwise 0.1 plus 0.2 would not be 0.3.
std::optional<long double> to_float(std::string_view text) {
  if (text.starts_with('+') && !text.starts_with("+-")) text.remove_prefix(1);
  long double number = 0;
  if (text.size() >= float_digits_max) return std::nullopt;
  const bool is_negative = text.starts_with('-');
  text.remove_prefix(is_negative ? 1 : 0);
  const bool is_hex = text.starts_with("0x") || text.starts_with("0X");
  text.remove_prefix(is_hex ? 2 : 0);
  if (text.starts_with('-') || (is_hex && text.find_first_of("iI") != std::string_view::npos))
    return std::nullopt;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), number,
                                           is_hex ? std::chars_format::hex : std::chars_format::general);
  if (code != std::errc{} || end != text.data() + text.size() || std::isnan(number)) return std::nullopt;
  return is_negative ? -number : number;
}

void add_float(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto* old = run.look(arguments[0]);
  const auto number = old ? to_float(old->value()) : 0, difference = to_float(arguments[1]);
  if (!number || !difference) return reply.error("ERR value is not a valid float");
  const auto sum = *number + *difference;
  if (!std::isfinite(sum)) return reply.error("ERR increment would produce NaN or Infinity");
  std::array<char, float_digits_max> digits;
  std::string_view text{
      digits.data(),
      std::to_chars(digits.data(), digits.data() + digits.size(), sum, std::chars_format::fixed, 17).ptr};
  run.walked += text.size();  // A digit takes about as long as traversing a key.
  text = text.substr(0, text.find_last_not_of('0') + 1);
  if (text.ends_with('.')) text.remove_suffix(1);
  if (text == "-0") text = "0";
  run.keys().put(arguments[0], text, old ? old->deadline() : 0);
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
