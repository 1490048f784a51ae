// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/rfc3339.hpp"

#include <algorithm>

namespace bulwark::detail {

namespace {

void append_padded(std::string& text, std::int64_t number, std::size_t width, std::string_view suffix) {
  const auto digits = std::to_string(number);
  text.append(width - digits.size(), '0').append(digits).append(suffix);
}

/// Reads the fields of a timestamp, and remembers whether all were valid.
struct timestamp_reader {
  [[nodiscard]] bool has_digit() const { return !rest.empty() && rest.front() >= '0' && rest.front() <= '9'; }

  bool take_any_of(std::string_view characters) {
    if (rest.find_first_of(characters) != 0) return false;
    rest.remove_prefix(1);
    return true;
  }

  int number(int digits, int maximum, std::string_view separators = {}) {
    int value = 0;
    for (; digits > 0 && has_digit(); --digits) {
      value = 10 * value + (rest.front() - '0');
      rest.remove_prefix(1);
    }
    is_valid = is_valid && digits == 0 && value <= maximum && (separators.empty() || take_any_of(separators));
    return value;
  }

  std::string_view rest;
  bool is_valid = true;
};

}  // namespace

std::string format_rfc3339(precise_time time) {
  using namespace std::chrono;
  const auto clamped = std::clamp<sys_seconds>(time.seconds, sys_days{year{0} / 1 / 1},
                                               sys_days{year{10'000} / 1 / 1} - seconds{1});
  const auto midnight = floor<days>(clamped);
  const year_month_day date{midnight};
  const hh_mm_ss clock{clamped - midnight};
  std::string text;
  append_padded(text, static_cast<int>(date.year()), 4, "-");
  append_padded(text, static_cast<unsigned>(date.month()), 2, "-");
  append_padded(text, static_cast<unsigned>(date.day()), 2, "T");
  append_padded(text, clock.hours().count(), 2, ":");
  append_padded(text, clock.minutes().count(), 2, ":");
  append_padded(text, clock.seconds().count(), 2, ".");
  append_padded(text, time.fraction.count(), 9, "");
  while (text.ends_with("000")) text.resize(text.size() - 3);
  if (text.ends_with('.')) text.pop_back();
  return text + 'Z';
}

std::optional<precise_time> parse_rfc3339(std::string_view text) {
  using namespace std::chrono;
  timestamp_reader in{text};
  const year_month_day date{year{in.number(4, 9999, "-")}, month(in.number(2, 12, "-")),
                            day(in.number(2, 31, "Tt "))};
  if (!date.ok()) return std::nullopt;
  precise_time time{sys_days{date}};
  time.seconds += hours{in.number(2, 23, ":")};
  time.seconds += minutes{in.number(2, 59, ":")};
  time.seconds += seconds{in.number(2, 60)};
  if (in.take_any_of(".")) {
    if (!in.has_digit()) return std::nullopt;
    for (nanoseconds unit = milliseconds{100}; in.has_digit(); unit /= 10)
      time.fraction += unit * in.number(1, 9);
  }
  if (!in.take_any_of("Zz")) {
    const int sign = in.rest.starts_with('-') ? -1 : 1;
    if (!in.take_any_of("+-")) return std::nullopt;
    time.seconds -= sign * hours{in.number(2, 23, ":")};
    time.seconds -= sign * minutes{in.number(2, 59)};
  }
  if (!in.is_valid || !in.rest.empty()) return std::nullopt;
  return time;
}

}  // namespace bulwark::detail
