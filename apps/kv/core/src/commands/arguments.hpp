// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <limits>
#include <string>

#include "src/types/element_sequence.hpp"
#include "src/words.hpp"

/// These functions parse the arguments of a running command, and fail with the error that Redis gives.
namespace bulwark::kv {

inline constexpr std::string_view wrong_type =
    "WRONGTYPE Operation against a key holding the wrong kind of value";
inline constexpr std::string_view no_such_key = "ERR no such key";
inline constexpr std::string_view not_a_float = "ERR value is not a valid float";
inline constexpr std::string_view negative_count = "ERR value is out of range, must be positive";
inline constexpr std::int64_t integer_max = std::numeric_limits<std::int64_t>::max();

/// execution::invoke() catches it, and replaces the reply with its text.
struct command_error {
  std::string text;
};

/// Ends the running command with an error. The command must not have changed anything.
[[noreturn]] void fail(std::string_view error);
[[noreturn]] void fail_arity(std::string_view command);

std::int64_t integer_in(std::string_view word, std::string_view error = not_an_integer);
std::int64_t integer_between(std::string_view word, std::int64_t lowest, std::int64_t highest);
std::size_t count_in(std::string_view word, std::int64_t lowest = 0, std::string_view error = negative_count);
double double_in(std::string_view word, std::string_view error = not_a_float);
/// Increments use the precision that Redis uses. Otherwise 0.1 plus 0.2 would not be 0.3.
long double long_double_in(std::string_view word, std::string_view error = not_a_float);
std::uint64_t cursor_in(std::string_view word);
/// Returns false for the first keyword and true for the second.
bool is_second_of(std::string_view word, std::string_view first, std::string_view second);

/// Two inclusive indexes, which count from the end if they are negative.
struct index_range {
  index_range(std::string_view first_word, std::string_view last_word)
      : first{integer_in(first_word)}, last{integer_in(last_word)} {}
  [[nodiscard]] rank_range within(std::size_t size) const;

  std::int64_t first, last;
};

/// Reads options from left to right.
class option_reader {
 public:
  explicit option_reader(arguments_view words) : words_{words} {}

  [[nodiscard]] bool empty() const { return words_.empty(); }
  [[nodiscard]] arguments_view rest() const { return words_; }
  /// Consumes the keyword if it comes next and at least `values` words follow.
  bool accept(std::string_view keyword, std::size_t values = 0);
  /// These fail with a syntax error if too few words are left.
  arguments_view take(std::size_t count);
  std::string_view next() { return take(1)[0]; }
  void require_end() const {
    if (!empty()) fail(syntax_error);
  }

 private:
  arguments_view words_;
};

}  // namespace bulwark::kv
