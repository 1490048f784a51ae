// SPDX-License-Identifier: BSD-3-Clause
#include "cron.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <iterator>
#include <map>
#include <sstream>
#include <stdexcept>
#include <vector>

namespace bulwark::scheduling {

namespace {

struct field_syntax {
  const char* name;
  int minimum;
  int maximum;
  std::string_view words{};  ///< Three letters for each value, starting with the minimum.
};

int parse_value(std::string_view text, const field_syntax& syntax) {
  for (std::size_t offset = 0; offset < syntax.words.size(); offset += 3)
    if (syntax.words.substr(offset, 3) == text) return syntax.minimum + static_cast<int>(offset / 3);
  int value = 0;
  const auto [end, code] = std::from_chars(text.begin(), text.end(), value);
  if (code == std::errc{} && end == text.end() && value >= syntax.minimum && value <= syntax.maximum)
    return value;
  throw std::invalid_argument{std::string{"the "} + syntax.name + " is \"" + std::string{text} +
                              "\"; expected " + std::to_string(syntax.minimum) + " to " +
                              std::to_string(syntax.maximum)};
}

/// Parses a list of `*`, `A` or `A-B`, each with an optional `/STEP`.
std::bitset<64> parse_values(std::string_view text, const field_syntax& syntax) {
  if (const auto comma = text.find(','); comma != text.npos)
    return parse_values(text.substr(0, comma), syntax) | parse_values(text.substr(comma + 1), syntax);
  const auto slash = text.find('/');
  const auto range = text.substr(0, slash);
  const auto dash = range.find('-');
  const int step =
      slash == text.npos ? 1 : parse_value(text.substr(slash + 1), {"step", 1, syntax.maximum + 1});
  const int first = range == "*" ? syntax.minimum : parse_value(range.substr(0, dash), syntax);
  int last = range == "*" || slash != text.npos ? syntax.maximum : first;
  if (dash != range.npos) last = parse_value(range.substr(dash + 1), syntax);
  if (range.ends_with("-sun") && first > 0) last = syntax.maximum;
  if (last < first)
    throw std::invalid_argument{"the range \"" + std::string{range} + "\" ends before it begins"};
  std::bitset<64> values;
  for (int value = first; value <= last; value += step) values.set(static_cast<std::size_t>(value));
  return values;
}

std::vector<std::string> six_fields_of(std::string expression) {
  static const std::map<std::string, std::string> shortcuts{
      {"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"}, {"@monthly", "0 0 1 * *"},
      {"@weekly", "0 0 * * 0"}, {"@daily", "0 0 * * *"},    {"@midnight", "0 0 * * *"},
      {"@hourly", "0 * * * *"}};
  for (auto& letter : expression)
    letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
  std::istringstream words{expression};
  std::vector<std::string> fields{std::istream_iterator<std::string>{words}, {}};
  if (fields.size() == 1 && shortcuts.contains(fields.front()))
    return six_fields_of(shortcuts.at(fields.front()));
  if (fields.size() == 5) fields.insert(fields.begin(), "0");
  if (fields.size() == 6) return fields;
  throw std::invalid_argument{"the cron expression has " + std::to_string(fields.size()) +
                              " fields; expected [SECOND] MINUTE HOUR DAY MONTH WEEKDAY"};
}

cctz::time_point<cctz::seconds> time_point_of(std::int64_t time) {
  return cctz::time_point<cctz::seconds>{cctz::seconds{time}};
}

}  // namespace

cron::cron(std::string expression_text, std::string zone_name)
    : expression{std::move(expression_text)}, time_zone{std::move(zone_name)} {
  const auto texts = six_fields_of(expression);
  const auto parse = [&](std::size_t index, const field_syntax& syntax) {
    return field{parse_values(texts[index], syntax), texts[index].starts_with('*')};
  };
  seconds_ = parse(0, {"second", 0, 59});
  minutes_ = parse(1, {"minute", 0, 59});
  hours_ = parse(2, {"hour", 0, 23});
  days_ = parse(3, {"day", 1, 31});
  months_ = parse(4, {"month", 1, 12, "janfebmaraprmayjunjulaugsepoctnovdec"});
  weekdays_ = parse(5, {"weekday", 0, 7, "sunmontuewedthufrisat"});
  if (weekdays_.has(0)) weekdays_.values.set(7);
  if (!first_match_from(cctz::civil_second{2000}))
    throw std::invalid_argument{"the cron expression matches no date"};
  // Paths and "localtime" could mean something else on each node.
  const bool is_name = !time_zone.empty() && std::isupper(static_cast<unsigned char>(time_zone.front()));
  if (!is_name || !cctz::load_time_zone(time_zone, &zone_))
    throw std::invalid_argument{
        "the time zone \"" + time_zone +
        "\" is unknown; expected a name such as Europe/Berlin from the package tzdata"};
}

bool cron::matches_day(cctz::civil_day day) const {
  const bool has_date = days_.has(day.day());
  const bool has_weekday = weekdays_.has(static_cast<int>(cctz::get_weekday(day)) + 1);
  if (days_.is_wildcard || weekdays_.is_wildcard) return has_date && has_weekday;
  return has_date || has_weekday;
}

std::optional<cctz::civil_second> cron::first_match_from(cctz::civil_second start) const {
  constexpr int calendar_cycle_years = 400;
  for (auto time = start; time.year() <= start.year() + calendar_cycle_years;) {
    if (!months_.has(time.month())) {
      time = cctz::civil_month{time} + 1;
    } else if (!matches_day(cctz::civil_day{time})) {
      time = cctz::civil_day{time} + 1;
    } else if (!hours_.has(time.hour())) {
      time = cctz::civil_hour{time} + 1;
    } else if (!minutes_.has(time.minute())) {
      time = cctz::civil_minute{time} + 1;
    } else if (!seconds_.has(time.second())) {
      ++time;
    } else {
      return time;
    }
  }
  return std::nullopt;
}

std::int64_t cron::next_after(std::int64_t time) const {
  const auto after = time_point_of(time);
  const auto local = cctz::convert(after, zone_);
  const auto position = zone_.lookup(local);
  std::optional<cctz::time_point<cctz::seconds>> repetition;
  // During the first pass through a repeated hour, the earlier times of that hour are still to come.
  if (hours_.is_wildcard && position.kind == position.REPEATED && after < position.trans) {
    const auto again = zone_.lookup(*first_match_from(cctz::convert(position.trans, zone_)));
    if (again.kind == again.REPEATED) repetition = again.post;
  }
  for (auto candidate = *first_match_from(local + 1);; candidate = *first_match_from(candidate + 1)) {
    const auto found = zone_.lookup(candidate);
    if (found.kind == found.SKIPPED && hours_.is_wildcard) continue;
    auto next = found.kind == found.SKIPPED ? found.trans : found.pre;
    if (next <= after && hours_.is_wildcard) next = found.post;
    if (next > after) return std::min(next, repetition.value_or(next)).time_since_epoch().count();
  }
}

std::string cron::local_text(std::int64_t time) const {
  return cctz::format("%Y-%m-%dT%H:%M:%S%Ez", time_point_of(time), zone_);
}

}  // namespace bulwark::scheduling
