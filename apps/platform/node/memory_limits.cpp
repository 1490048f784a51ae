// SPDX-License-Identifier: BSD-3-Clause
#include "memory_limits.hpp"

#include <malloc.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <mutex>
#include <string>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::node {
namespace {

/// This much stays free for reads, snapshots and the requests in flight.
constexpr std::uint64_t reserve_percent = 15, reserve_bytes_min = 48u << 20, reserve_bytes_max = 4ull << 30;
constexpr duration measurement_period = std::chrono::milliseconds{20};
constexpr duration limit_period = std::chrono::milliseconds{250};
constexpr duration trim_period = std::chrono::seconds{1};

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

/// Returns the lowest limit of those cgroups, or 0. It seldom changes, and its files are slow to read.
std::uint64_t cgroup_limit() {
  static const auto files = cgroup_limit_files();
  static std::mutex mutex;
  static instant next_reading;
  static std::uint64_t lowest = 0;
  const std::lock_guard guard{mutex};
  const auto now = std::chrono::steady_clock::now();
  if (now < next_reading) return lowest;
  next_reading = now + limit_period;
  lowest = 0;
  for (const auto& file : files)
    if (std::uint64_t limit = 0; std::ifstream{file} >> limit && limit > 0 && (lowest == 0 || limit < lowest))
      lowest = limit;
  return lowest;
}

/// An allocator returns free pages to the system, but keeps them mapped for later use. This estimates them.
class reusable_memory {
 public:
  std::uint64_t measure(std::uint64_t mapped, std::uint64_t resident) {
    const std::lock_guard guard{mutex_};
    if (mapped < mapped_) touched_ -= std::min(touched_, mapped_ - mapped);
    mapped_ = mapped;
    touched_ = std::max(touched_, resident);
    return touched_ - resident;
  }

 private:
  std::mutex mutex_;
  std::uint64_t mapped_ = 0;
  std::uint64_t touched_ = 0;  ///< This much of the mapped memory has been resident.
};

bool lacks_reserve() {
  const auto uses = memory_uses();
  return std::ranges::any_of(uses, [resident = uses.front().used](const memory_use& use) {
    const auto free = use.limit - std::min(use.used, use.limit);
    // A limit on mappings also counts stacks and other space that is never used.
    const auto usable = resident + free;
    const auto reserve = std::clamp(usable * reserve_percent / 100, reserve_bytes_min, reserve_bytes_max);
    return free < std::min(reserve, usable / 2);
  });
}

}  // namespace

std::vector<memory_use> memory_uses() {
  const auto page = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  std::uint64_t mapped = 0, resident = 0, data = 0, skipped = 0;
  std::ifstream{"/proc/self/statm"} >> mapped >> resident >> skipped >> skipped >> skipped >> data;
  std::vector<memory_use> uses{
      {"the machine", resident * page, static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) * page}};
  if (const auto limit = cgroup_limit()) uses.push_back({"its cgroup", resident * page, limit});
  static reusable_memory freed;
  const auto reusable = std::min(freed.measure(data * page, resident * page), data * page);
  if (rlimit limit{}; ::getrlimit(RLIMIT_AS, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
    uses.push_back({"ulimit -v", mapped * page - reusable, limit.rlim_cur});
  if (rlimit limit{}; ::getrlimit(RLIMIT_DATA, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY)
    uses.push_back({"ulimit -d", data * page - reusable, limit.rlim_cur});
  return uses;
}

bool is_near_memory_limit() {
  static std::atomic<instant> next_measurement, next_trim;
  static std::atomic<bool> is_short;
  const auto now = std::chrono::steady_clock::now();
  if (auto due = next_measurement.load();
      now < due || !next_measurement.compare_exchange_strong(due, now + measurement_period))
    return is_short;
  is_short = lacks_reserve();
  // The C library would keep the memory of deleted data, and the node would never take new data again.
  if (is_short && now >= next_trim.load()) {
    next_trim = now + trim_period;
    ::malloc_trim(0);
  }
  return is_short;
}

}  // namespace bulwark::node
