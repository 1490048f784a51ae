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

/// This exists if the program uses jemalloc.
extern "C" [[gnu::weak]] int mallctl(const char* name, void* old_value, std::size_t* old_size,
                                     void* new_value, std::size_t new_size);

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
    if (!is_version_2 && !line.contains(":memory:")) continue;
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

/// jemalloc maps memory for its arenas in ever larger steps. Under a limit on mappings, one step could take
/// the whole reserve, which the other arenas could then not use. Arenas appear with threads, so this is
/// repeated.
void limit_allocator_steps() {
  unsigned arenas = 0;
  auto size = sizeof arenas;
  if (!mallctl || mallctl("arenas.narenas", &arenas, &size, nullptr, 0) != 0) return;
  std::size_t step_bytes = 2u << 20;
  for (unsigned arena = 0; arena < arenas; ++arena)
    mallctl(("arena." + std::to_string(arena) + ".retain_grow_limit").c_str(), nullptr, nullptr, &step_bytes,
            sizeof step_bytes);
}

/// Returns the soft limit, or 0.
std::uint64_t resource_limit(int resource) {
  rlimit limit{};
  return ::getrlimit(resource, &limit) == 0 && limit.rlim_cur != RLIM_INFINITY ? limit.rlim_cur : 0;
}

/// A shortage ends only at an eighth more than the reserve. Otherwise it would come and go with each buffer.
bool lacks_reserve(bool was_short) {
  if (resource_limit(RLIMIT_AS) > 0 || resource_limit(RLIMIT_DATA) > 0) limit_allocator_steps();
  const auto uses = memory_uses();
  return std::ranges::any_of(uses, [was_short, resident = uses.front().used](const memory_use& use) {
    const auto free = use.limit - std::min(use.used, use.limit);
    // A limit on mappings also counts stacks and other space that is never used.
    const auto usable = resident + free;
    const auto reserve = std::clamp(usable * reserve_percent / 100, reserve_bytes_min, reserve_bytes_max);
    return free < std::min(reserve, usable / 2) / 8 * (was_short ? 9 : 8);
  });
}

}  // namespace

std::vector<memory_use> memory_uses() {
  const auto page = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  std::uint64_t mapped = 0, resident = 0, of_files = 0, data = 0, skipped = 0;
  std::ifstream{"/proc/self/statm"} >> mapped >> resident >> of_files >> skipped >> skipped >> data;
  std::vector<memory_use> uses{
      {"the machine", resident * page, static_cast<std::uint64_t>(::sysconf(_SC_PHYS_PAGES)) * page}};
  if (const auto limit = cgroup_limit()) uses.push_back({"its cgroup", resident * page, limit});
  static reusable_memory freed;
  // Pages of files, such as the code, leave when the kernel needs memory. That gives the allocator nothing.
  const auto reusable = std::min(freed.measure(data * page, (resident - of_files) * page), data * page);
  if (const auto limit = resource_limit(RLIMIT_AS))
    uses.push_back({"ulimit -v", mapped * page - reusable, limit});
  if (const auto limit = resource_limit(RLIMIT_DATA))
    uses.push_back({"ulimit -d", data * page - reusable, limit});
  return uses;
}

bool is_near_memory_limit() {
  static std::atomic<instant> next_measurement, next_trim;
  static std::atomic<bool> is_short;
  const auto now = std::chrono::steady_clock::now();
  if (auto due = next_measurement.load();
      now < due || !next_measurement.compare_exchange_strong(due, now + measurement_period))
    return is_short;
  is_short = lacks_reserve(is_short);
  // The C library would keep the memory of deleted data, and the node would never take new data again.
  if (is_short && now >= next_trim.load()) {
    next_trim = now + trim_period;
    ::malloc_trim(0);
  }
  return is_short;
}

}  // namespace bulwark::node
