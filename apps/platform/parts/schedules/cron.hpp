// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cctz/time_zone.h>
#include <array>
#include <bitset>
#include <cstdint>
#include <optional>
#include <string>

namespace bulwark::scheduling {

/// The times of a cron expression in a time zone. All times are seconds since 1970.
class cron {
 public:
  /// Throws std::invalid_argument.
  cron(std::string expression_text, std::string zone_name);

  /// As in Vixie cron, an expression with fixed hours fires once when clocks are set back, and at the moment
  /// of the change if its time is skipped. One whose hour starts with `*` follows the local clock.
  [[nodiscard]] std::int64_t next_after(std::int64_t time) const;
  /// Formats the time as RFC 3339 does, with the offset of the zone.
  [[nodiscard]] std::string local_text(std::int64_t time) const;

  const std::string expression;
  const std::string time_zone;

 private:
  struct field {
    std::bitset<64> values;
    bool is_wildcard = false;

    [[nodiscard]] bool has(int value) const { return values[static_cast<std::size_t>(value)]; }
  };

  void parse_days(const std::string& text);
  void parse_weekdays(const std::string& text);
  [[nodiscard]] bool matches_day(cctz::civil_day day) const;
  [[nodiscard]] std::optional<cctz::civil_second> first_match_from(cctz::civil_second start) const;

  field seconds_, minutes_, hours_, days_, months_, weekdays_;
  std::bitset<31> days_before_last_;  ///< `L-N` sets the bit N.
  std::bitset<7> last_weekdays_;      ///< `WEEKDAYL` sets the bit of the weekday. Sunday has the first.
  std::array<std::bitset<7>, 5> numbered_weekdays_;  ///< `WEEKDAY#N` sets its bit in the Nth set.
  cctz::time_zone zone_;
};

}  // namespace bulwark::scheduling
