// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <optional>
#include <string>

namespace bulwark {

struct crash_report_options {
  /// If this is set, a crash is also recorded in this file, for take_crash_report() after the restart.
  std::filesystem::path file{};
  bool prints_json = false;  ///< The report is printed as a JSON log line.
};

/// Makes this process print a report to standard error if it dies of a fault or of std::terminate; see
/// docs/crash-reports.md. Handlers that were installed earlier still run. run_program() calls this function.
/// Other programs call it once, before they start threads.
void report_crashes(const crash_report_options& options = {});

/// Returns the report that an earlier process has left in the file, and removes the file. Returns nothing if
/// there is no report, or while it is still being written.
[[nodiscard]] std::optional<std::string> take_crash_report(const std::filesystem::path& file);

}  // namespace bulwark
