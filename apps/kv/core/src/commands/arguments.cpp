// SPDX-License-Identifier: BSD-3-Clause
#include "arguments.hpp"

#include <charconv>

#include "floats.hpp"

namespace bulwark::kv {

void fail(std::string_view error) { throw command_error{std::string{error}}; }

void fail_arity(std::string_view command) { fail(wrong_arity(*find_command(command))); }

std::int64_t integer_in(std::string_view word, std::string_view error) {
  const auto number = to_integer(word);
  if (!number) fail(error);
  return *number;
}

std::int64_t integer_between(std::string_view word, std::int64_t lowest, std::int64_t highest) {
  const auto number = integer_in(word);
  if (number < lowest || number > highest)
    fail("ERR value is out of range, value must between " + std::to_string(lowest) + " and " +
         std::to_string(highest));
  return number;
}

std::size_t count_in(std::string_view word, std::int64_t lowest, std::string_view error) {
  const auto number = integer_in(word, error);
  if (number < lowest) fail(error);
  return static_cast<std::size_t>(number);
}

double double_in(std::string_view word, std::string_view error) {
  const auto number = to_float<double>(word);
  if (!number) fail(error);
  return *number;
}

long double long_double_in(std::string_view word, std::string_view error) {
  const auto number = to_float<long double>(word);
  if (!number) fail(error);
  return *number;
}

std::uint64_t cursor_in(std::string_view word) {
  std::uint64_t cursor = 0;
  const auto [end, code] = std::from_chars(word.data(), word.data() + word.size(), cursor);
  if (code != std::errc{} || end != word.data() + word.size()) fail("ERR invalid cursor");
  return cursor;
}

bool is_second_of(std::string_view word, std::string_view first, std::string_view second) {
  if (equal_ignoring_case(word, first)) return false;
  if (!equal_ignoring_case(word, second)) fail(syntax_error);
  return true;
}

rank_range index_range::within(std::size_t size) const {
  const auto count = static_cast<std::int64_t>(size);
  const auto begin = first < 0 ? std::max<std::int64_t>(first + count, 0) : first;
  const auto end = 1 + (last < 0 ? last + count : std::min(last, count - 1));
  if (begin >= end) return {};
  return {static_cast<std::size_t>(begin), static_cast<std::size_t>(end)};
}

bool option_reader::accept(std::string_view keyword, std::size_t values) {
  if (words_.size() <= values || !equal_ignoring_case(words_[0], keyword)) return false;
  words_ = words_.subspan(1);
  return true;
}

arguments_view option_reader::take(std::size_t count) {
  if (count > words_.size()) fail(syntax_error);
  const auto taken = words_.first(count);
  words_ = words_.subspan(count);
  return taken;
}

}  // namespace bulwark::kv
