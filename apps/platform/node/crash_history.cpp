// SPDX-License-Identifier: BSD-3-Clause
#include "crash_history.hpp"

#include <deque>
#include <fstream>

#include "bulwark/actors/unix_time.hpp"
#include "bulwark/consensus/node_health.hpp"

namespace bulwark::node {

namespace {

constexpr std::size_t starts_kept = 16;
constexpr std::int64_t start_age_max_ms = 3'600'000;

}  // namespace

crash_history::crash_history(const std::filesystem::path& data, std::uint32_t node) : file_{data / "starts"} {
  std::deque<std::int64_t> starts;
  std::ifstream earlier{file_};
  for (std::int64_t start_ms = 0; starts.size() < starts_kept && earlier >> start_ms;)
    starts.push_back(start_ms);
  const auto now_ms = unix_ms();
  starts.push_back(now_ms);
  // Each start but the first has ended an outage.
  const auto now = std::chrono::steady_clock::now();
  for (std::size_t index = 1; index < starts.size(); ++index)
    if (starts[index] <= now_ms && starts[index] > now_ms - start_age_max_ms)
      consensus::node_health::of(node).on_outage(now - std::chrono::milliseconds{now_ms - starts[index]});
  if (starts.size() > starts_kept) starts.pop_front();
  std::ofstream later{file_};
  for (const auto start_ms : starts) later << start_ms << '\n';
}

void crash_history::on_orderly_stop() const {
  std::error_code ignored;
  std::filesystem::remove(file_, ignored);
}

}  // namespace bulwark::node
