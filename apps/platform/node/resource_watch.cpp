// SPDX-License-Identifier: BSD-3-Clause
#include "resource_watch.hpp"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/consensus/sync_times.hpp"
#include "memory_limits.hpp"

namespace bulwark::node {
namespace {

constexpr double memory_share_warned = 0.8;
constexpr auto slow_sync = std::chrono::milliseconds{100};
constexpr std::uint64_t syncs_averaged = 5;

void warn_about_resource(const char* about, const std::string& text) {
  process_warnings().warn({about, warning_level::note, text});
  complain(about, text);
}

void check_memory() {
  const auto memory = std::ranges::max(memory_uses(), {}, &memory_use::share);
  const auto text = "memory is nearly used up: " + std::to_string(memory.used >> 20) + " of the " +
                    std::to_string(memory.limit >> 20) + " MiB that " + memory.source + " allows; ";
  if (is_near_memory_limit()) {
    const auto refusal =
        text + "this node refuses writes that add data until you delete some or raise that limit";
    process_warnings().warn({"memory", warning_level::problem, refusal});
    complain("memory is short", refusal);
  } else if (memory.share() >= memory_share_warned) {
    warn_about_resource("memory", text + "raise that limit, or bound the store with CONFIG SET maxmemory");
  } else {
    process_warnings().clear("memory");
  }
}

}  // namespace

nlohmann::json resources_json(const std::filesystem::path& data) {
  const auto uses = memory_uses();
  const auto tightest = std::ranges::max(uses, {}, &memory_use::share);
  const auto& syncs = consensus::process_sync_times;
  nlohmann::json out{{"memory_resident_bytes", uses.front().used},
                     {"memory_used_bytes", tightest.used},
                     {"memory_limit_bytes", tightest.limit},
                     {"requests_shed", process_shedding().refused_requests.load()},
                     {"fsyncs", syncs.count.load()},
                     {"fsync_seconds", static_cast<double>(syncs.nanoseconds) / 1e9}};
  std::error_code problem;
  if (const auto space = std::filesystem::space(data / "log", problem); !problem)
    out.update({{"disk_free_bytes", space.available}, {"disk_size_bytes", space.capacity}});
  return out;
}

resource_watch::resource_watch() { process_shedding().check_memory = is_near_memory_limit; }

void resource_watch::check(instant now) {
  check_memory();
  if (now >= slow_until_) process_warnings().clear("fsync");
  const auto syncs = consensus::process_sync_times.count - syncs_;
  if (syncs < syncs_averaged) return;
  const auto time = std::chrono::nanoseconds{consensus::process_sync_times.nanoseconds} - sync_time_;
  syncs_ += syncs;
  sync_time_ += time;
  const auto mean = std::chrono::duration_cast<std::chrono::milliseconds>(time / syncs);
  if (mean < slow_sync) return;
  slow_until_ = now + std::chrono::minutes{1};
  warn_about_resource("fsync", "the disk is slow: an fsync of the log took " + std::to_string(mean.count()) +
                                   " ms on average; move other work off that disk, or use a faster one");
}

}  // namespace bulwark::node
