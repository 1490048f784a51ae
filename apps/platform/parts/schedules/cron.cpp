// SPDX-License-Identifier: BSD-3-Clause
#include "cron.hpp"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <iterator>
#include <map>
#include <span>
#include <sstream>
#include <stdexcept>
#include <vector>

#include "time_zones.hpp"

namespace bulwark::scheduling {

namespace {

struct field_syntax {
  const char* name;
  int minimum;
  int maximum;
  std::span<const std::string_view> words{};  ///< The names of the values, starting with the minimum.

  /// Returns the number of different values. The weekdays 0 and 7 are the same.
  [[nodiscard]] int cycle() const {
    return words.empty() ? maximum - minimum + 1 : static_cast<int>(words.size());
  }
};

constexpr std::array<std::string_view, 12> month_names{"january",   "february", "march",    "april",
                                                       "may",       "june",     "july",     "august",
                                                       "september", "october",  "november", "december"};
constexpr std::array<std::string_view, 7> weekday_names{"sunday",   "monday", "tuesday", "wednesday",
                                                        "thursday", "friday", "saturday"};
constexpr field_syntax weekday_syntax{"weekday", 0, 7, weekday_names};

int parse_value(std::string_view text, const field_syntax& syntax) {
  for (int value = syntax.minimum; const auto word : syntax.words) {
    if (text == word || text == word.substr(0, 3)) return value;
    ++value;
  }
  int value = 0;
  const auto [end, code] = std::from_chars(text.begin(), text.end(), value);
  if (code == std::errc{} && end == text.end() && value >= syntax.minimum && value <= syntax.maximum)
    return value;
  if (text.ends_with('w') && syntax.maximum == 31)
    throw std::invalid_argument{"W, the nearest weekday, is not supported"};
  throw std::invalid_argument{std::string{"the "} + syntax.name + " is \"" + std::string{text} +
                              "\"; expected " + std::to_string(syntax.minimum) + " to " +
                              std::to_string(syntax.maximum)};
}

std::size_t parse_weekday(std::string_view text) {
  return static_cast<std::size_t>(parse_value(text, weekday_syntax) % weekday_syntax.cycle());
}

std::vector<std::string_view> list_items(std::string_view text) {
  std::vector<std::string_view> items;
  for (auto comma = text.find(','); comma != text.npos; comma = text.find(',')) {
    items.push_back(text.substr(0, comma));
    text.remove_prefix(comma + 1);
  }
  items.push_back(text);
  return items;
}

/// Parses `*`, `A` or `A-B`, with an optional `/STEP`. A range that ends before it begins wraps around.
std::bitset<64> parse_range(std::string_view text, const field_syntax& syntax) {
  const auto slash = text.find('/');
  const auto range = text.substr(0, slash);
  const auto dash = range.find('-');
  const int step =
      slash == text.npos ? 1 : parse_value(text.substr(slash + 1), {"step", 1, syntax.maximum + 1});
  const int first = range == "*" ? syntax.minimum : parse_value(range.substr(0, dash), syntax);
  int last = range == "*" || slash != text.npos ? syntax.maximum : first;
  if (dash != range.npos) last = parse_value(range.substr(dash + 1), syntax);
  if (last < first) last += syntax.cycle();
  std::bitset<64> values;
  for (int value = first; value <= last; value += step) {
    const int wrapped = syntax.minimum + (value - syntax.minimum) % syntax.cycle();
    values.set(static_cast<std::size_t>(wrapped));
  }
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
    field parsed{{}, texts[index].starts_with('*')};
    for (const auto item : list_items(texts[index])) parsed.values |= parse_range(item, syntax);
    return parsed;
  };
  seconds_ = parse(0, {"second", 0, 59});
  minutes_ = parse(1, {"minute", 0, 59});
  hours_ = parse(2, {"hour", 0, 23});
  parse_days(texts[3] == "?" ? "*" : texts[3]);
  months_ = parse(4, {"month", 1, 12, month_names});
  parse_weekdays(texts[5] == "?" ? "*" : texts[5]);
  if (!first_match_from(cctz::civil_second{2000}))
    throw std::invalid_argument{"the cron expression matches no date"};
  zone_ = load_time_zone(time_zone);
}

void cron::parse_days(const std::string& text) {
  days_.is_wildcard = text.starts_with('*');
  for (const auto item : list_items(text)) {
    if (item == "l") {
      days_before_last_.set(0);
    } else if (item.starts_with("l-")) {
      days_before_last_.set(
          static_cast<std::size_t>(parse_value(item.substr(2), {"number after L-", 0, 30})));
    } else {
      days_.values |= parse_range(item, {"day", 1, 31});
    }
  }
}

void cron::parse_weekdays(const std::string& text) {
  weekdays_.is_wildcard = text.starts_with('*');
  for (const auto item : list_items(text)) {
    if (const auto mark = item.find('#'); mark != item.npos) {
      const auto number =
          static_cast<std::size_t>(parse_value(item.substr(mark + 1), {"number after #", 1, 5}));
      numbered_weekdays_.at(number - 1).set(parse_weekday(item.substr(0, mark)));
    } else if (item.size() > 1 && item.ends_with('l')) {
      last_weekdays_.set(parse_weekday(item.substr(0, item.size() - 1)));
    } else {
      weekdays_.values |= parse_range(item, weekday_syntax);
    }
  }
}

bool cron::matches_day(cctz::civil_day day) const {
  const auto days_left = static_cast<std::size_t>(cctz::civil_day{cctz::civil_month{day} + 1} - day - 1);
  const auto week = static_cast<std::size_t>(day.day() - 1) / 7;
  const auto weekday =
      (static_cast<std::size_t>(cctz::get_weekday(day)) + 1) % 7;  // cctz begins with Monday.
  const bool has_date = days_.has(day.day()) || days_before_last_[days_left];
  const bool has_weekday = weekdays_.values[weekday] || numbered_weekdays_.at(week)[weekday] ||
                           (days_left < 7 && last_weekdays_[weekday]);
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
