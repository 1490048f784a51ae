// SPDX-License-Identifier: BSD-3-Clause
#include "resource_watch.hpp"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <fstream>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/consensus/sync_times.hpp"

namespace bulwark::node {
namespace {

constexpr double memory_share_warned = 0.8;
constexpr auto slow_sync = std::chrono::milliseconds{100};
constexpr std::uint64_t syncs_averaged = 5;

struct memory_use {
  const char* source;
  std::uint64_t used;
  std::uint64_t limit;

  [[nodiscard]] double share() const { return static_cast<double>(used) / static_cast<double>(limit); }
};

/// Returns the limit files of the cgroup of this process and of those above it, for versions 2 and 1.
std::vector<std::filesystem::path> cgroup_limit_files() {
  std::vector<std::filesystem::path> files;
  std::ifstream memberships{"/proc/self/cgroup"};
  for (std::string line; std::getline(memberships, line);) {
    const bool is_version_2 = line.starts_with("0::");
    if (!is_version_2 && line.find(":memory:") == std::string::npos) continue;
    std::filesystem::path directory{is_version_2 ? "/sys/fs/cgroup" : "/sys/fs/cgroup/memory"};
    for (const auto& name : "." / std::filesystem::path{line.substr(line.find('/') + 1)}) {
      directory /= name;
      files.push_back(directory / (is_version_2 ? "memory.max" : "memory.limit_in_bytes"));
    }
  }
  return files;
}

/// The first entry has the resident memory.
std::vector<memory_use> memory_uses() {
  const auto page = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  std::uint64_t mapped = 0, resident = 0, data = 0, skipped = 0;
  std::ifstream{"/proc/self/statm"} >> mapped >> resident >> skipped >> skipped >> skipped >> data;
  std::vector<memory_use> uses{
      {"the machine", resident * page, static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) * page}};
  static const auto limit_files = cgroup_limit_files();
  for (const auto& file : limit_files)
    if (std::uint64_t limit = 0; std::ifstream{file} >> limit && limit > 0)
      uses.push_back({"its cgroup", resident * page, limit});
  if (rlimit limit{}; ::getrlimit(RLIMIT_AS, &limit) == 0)
    uses.push_back({"ulimit -v", mapped * page, limit.rlim_cur});
  if (rlimit limit{}; ::getrlimit(RLIMIT_DATA, &limit) == 0)
    uses.push_back({"ulimit -d", data * page, limit.rlim_cur});
  return uses;
}

void warn_about_resource(const char* about, const std::string& text) {
  process_warnings().warn({about, warning_level::note, text});
  complain(about, text);
}

}  // namespace

nlohmann::json resources_json(const std::filesystem::path& data) {
  const auto uses = memory_uses();
  const auto tightest = std::ranges::max(uses, {}, &memory_use::share);
  const auto& syncs = consensus::process_sync_times;
  nlohmann::json out{{"memory_resident_bytes", uses.front().used},
                     {"memory_used_bytes", tightest.used},
                     {"memory_limit_bytes", tightest.limit},
                     {"fsyncs", syncs.count.load()},
                     {"fsync_seconds", static_cast<double>(syncs.nanoseconds) / 1e9}};
  std::error_code problem;
  if (const auto space = std::filesystem::space(data / "log", problem); !problem)
    out.update({{"disk_free_bytes", space.available}, {"disk_size_bytes", space.capacity}});
  return out;
}

void resource_watch::check(instant now) {
  if (const auto memory = std::ranges::max(memory_uses(), {}, &memory_use::share);
      memory.share() >= memory_share_warned)
    warn_about_resource("memory",
                        "memory is nearly used up: " + std::to_string(memory.used >> 20) + " of the " +
                            std::to_string(memory.limit >> 20) + " MiB that " + memory.source +
                            " allows; raise that limit, or bound the store with CONFIG SET maxmemory");
  else
    process_warnings().clear("memory");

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
