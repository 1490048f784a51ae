// SPDX-License-Identifier: BSD-3-Clause
#include "node_end.hpp"

#include <cstddef>

#include "bulwark/cluster/launcher_link.hpp"
#include "bulwark/cluster/log_file.hpp"
#include "bulwark/cluster/plain_text.hpp"

namespace bulwark::cluster {

namespace {

constexpr std::size_t reason_bytes_max = 500;

// See run_node().
constexpr int options_cannot_work = 2;
constexpr int directory_cannot_be_used = 73;

}  // namespace

node_end explain_end(const child_process& process, const child_end& end, const std::filesystem::path& log,
                     const std::string& ports) {
  const auto said = parse_last_words(process.last_words());
  auto why = said.reason;
  if (why.empty() && end.code != 0)
    if (const auto last = last_lines(log, 1); !last.empty()) why = last.front();
  node_end found{end.reason, said.is_lasting || end.code == options_cannot_work,
                 !ports.empty() || end.code == directory_cannot_be_used};
  if (!why.empty()) found.reason += ": " + one_line(why.substr(0, reason_bytes_max));
  if (!ports.empty()) found.reason += "; " + ports;
  return found;
}

}  // namespace bulwark::cluster
