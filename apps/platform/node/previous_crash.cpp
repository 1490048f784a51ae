// SPDX-License-Identifier: BSD-3-Clause
#include "previous_crash.hpp"

#include <fstream>

#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/supervision/crash_reports.hpp"

namespace bulwark::node {

previous_crash::previous_crash(std::filesystem::path data) : data_{std::move(data)} {
  std::error_code ignored;
  is_pending_ = std::filesystem::exists(record_in(data_), ignored);
}

void previous_crash::check(instant now, const event_sink& sink) {
  constexpr const char* subject = "previous-crash";
  if (now >= noted_until_) process_warnings().clear(subject);
  const auto report = is_pending_ ? take_crash_report(record_in(data_)) : std::nullopt;
  if (!report) return;
  is_pending_ = false;
  std::ofstream{data_ / "last-crash.txt"} << *report << '\n';
  sink({.kind = event_kind::exited,
        .path = {},
        .reason = {exit_kind::failure, "before this start, " + *report},
        .at = now});
  process_warnings().warn({subject, warning_level::note,
                           "its previous process crashed; the report is in its events, and in last-crash.txt "
                           "in its data directory"});
  noted_until_ = now + std::chrono::hours{1};
}

}  // namespace bulwark::node
