// SPDX-License-Identifier: BSD-3-Clause
#include "disk_watch.hpp"

#include <sys/statvfs.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "bulwark/actors/spdlog.hpp"

namespace bulwark::consensus {
namespace {

constexpr std::uint64_t gibibyte = 1u << 30;

/// Returns a text such as "12 MiB".
std::string format_disk_bytes(std::uint64_t bytes) {
  constexpr std::array units{" B", " KiB", " MiB", " GiB", " TiB"};
  std::size_t unit = 0;
  for (; bytes >= 10'000 && unit + 1 < units.size(); ++unit) bytes /= 1024;
  return std::to_string(bytes) + units.at(unit);
}

std::string describe_disk_space(const std::optional<disk_space>& space) {
  if (!space) return "";
  return ", where " + std::string{space->is_low() ? "only " : ""} + format_disk_bytes(space->free_bytes) +
         " of " + format_disk_bytes(space->total_bytes) + " are free" +
         (space->has_free_inodes ? "" : " and no file can be added");
}

struct disk_diagnosis {
  std::string cause;
  std::string remedy;
};

disk_diagnosis diagnose_disk(const log_failure& failure) {
  if (failure.code() == log_error::read_only)
    return {"the file system is read-only",
            "check the kernel log (dmesg) and remount it read-write, and the node will resume"};
  if (failure.cause() == EDQUOT)
    return {"the disk quota is used up",
            "remove other files of this user or raise the quota, and the node will resume"};
  if (failure.cause() == ENOSPC || failure.cause() == 0)
    return {"the disk is full", "remove other files or enlarge the disk, and the node will resume"};
  return {std::string{"the disk cannot be written ("} + failure.what() + ')',
          "the node retries every second"};
}

}  // namespace

bool disk_space::is_low() const {
  return !has_free_inodes || free_bytes < std::min<std::uint64_t>(gibibyte, total_bytes / 10);
}

std::optional<disk_space> query_disk_space(const std::string& directory) {
  struct statvfs stats {};
  if (::statvfs(directory.c_str(), &stats) != 0 || stats.f_blocks == 0) return std::nullopt;
  // File systems without an inode limit report 0 of 0 inodes.
  return disk_space{stats.f_bavail * stats.f_frsize, stats.f_blocks * stats.f_frsize,
                    stats.f_files == 0 || stats.f_favail > 0};
}

std::optional<node_warning> disk_warning(const std::string& directory, const log_failure* log,
                                         const log_failure* snapshot,
                                         const std::optional<disk_space>& space) {
  if (log != nullptr) {
    const auto diagnosis = diagnose_disk(*log);
    return node_warning{"disk", warning_level::problem,
                        diagnosis.cause + ": the log in " + directory + describe_disk_space(space) +
                            (space ? "," : "") + " cannot be written, so the node cannot vote or lead; " +
                            diagnosis.remedy,
                        warning_bar::starting};
  }
  if (snapshot != nullptr) {
    const auto diagnosis = diagnose_disk(*snapshot);
    return node_warning{"disk", warning_level::problem,
                        diagnosis.cause + ": there is no room for a snapshot in " + directory +
                            describe_disk_space(space) + ", so the log keeps growing; " + diagnosis.remedy};
  }
  if (!space || !space->is_low()) return std::nullopt;
  return node_warning{"disk", warning_level::note,
                      "the disk is nearly full: the log is in " + directory + describe_disk_space(space)};
}

void disk_watch::log_writable(const std::string& directory) {
  if (directory.empty()) return;
  const std::lock_guard guard{mutex_};
  directory_ = directory;
  log_failure_.reset();
  update_warning();
}

void disk_watch::log_unwritable(const log_failure& failure) {
  const std::lock_guard guard{mutex_};
  if (!failure.directory().empty()) directory_ = failure.directory();
  log_failure_ = failure;
  update_warning();
}

void disk_watch::snapshot_saved() {
  const std::lock_guard guard{mutex_};
  if (std::exchange(snapshot_failure_, std::nullopt)) update_warning();
}

void disk_watch::snapshot_refused(const log_failure& failure) {
  const std::lock_guard guard{mutex_};
  snapshot_failure_ = failure;
  update_warning();
}

void disk_watch::refresh() {
  const std::lock_guard guard{mutex_};
  update_warning();
}

void disk_watch::update_warning() {
  if (directory_.empty()) return;
  const auto space = query_space_(directory_);
  // Clear the failure as soon as there is space, because the next snapshot may be hours away.
  if (snapshot_failure_ && snapshot_failure_->code() == log_error::no_space && space && !space->is_low())
    snapshot_failure_.reset();
  const auto warning = disk_warning(directory_, log_failure_ ? &*log_failure_ : nullptr,
                                    snapshot_failure_ ? &*snapshot_failure_ : nullptr, space);
  const auto level = warning ? std::optional{warning->level} : std::nullopt;
  if (std::exchange(logged_level_, level) != level) {
    if (!warning)
      spdlog::info("the disk of the log in {} has free space again", directory_);
    else if (warning->level == warning_level::problem)
      spdlog::error("{}", warning->text);
    else
      spdlog::warn("{}", warning->text);
  }
  if (warning)
    warnings_.warn(*warning);
  else
    warnings_.clear("disk");
}

}  // namespace bulwark::consensus
