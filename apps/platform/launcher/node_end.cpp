// SPDX-License-Identifier: BSD-3-Clause
#include "node_end.hpp"

#include <cstddef>

#include "bulwark/cluster/launcher_link.hpp"
#include "bulwark/cluster/log_file.hpp"
#include "bulwark/cluster/plain_text.hpp"

namespace bulwark::cluster {

namespace {

constexpr std::size_t reason_bytes_max = 500;

// These are exit codes of run_node().
constexpr int exit_invalid_options = 2;
constexpr int exit_unusable_directory = 73;

}  // namespace

node_end explain_end(const child_process& process, const child_end& end, const std::filesystem::path& log,
                     const std::string& ports) {
  const auto report = parse_last_words(process.last_words());
  auto cause = report.reason;
  if (cause.empty() && end.code != 0)
    if (const auto last = last_lines(log, 1); !last.empty()) cause = last.front();
  node_end explanation{end.reason, report.is_lasting || end.code == exit_invalid_options,
                       !ports.empty() || end.code == exit_unusable_directory};
  if (!cause.empty()) explanation.reason += ": " + one_line(cause.substr(0, reason_bytes_max));
  if (!ports.empty()) explanation.reason += "; " + ports;
  return explanation;
}

}  // namespace bulwark::cluster
